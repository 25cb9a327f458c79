// The Testbed that plays a scenario in the simulator.
#include "lab/scenario/simulate.hpp"

#include <algorithm>

#include "crypto/receipt.hpp"
#include "lab/adversary/client_names.hpp"
#include "lab/scenario/mutants.hpp"
#include "lab/scenario/race_load.hpp"
#include "lab/scenario/sales_watch.hpp"
#include "lab/sim/oracles/audit_oracle.hpp"
#include "sdk/config/cluster_config.hpp"

namespace breakwater::scenario {

namespace {

constexpr std::uint64_t kEvidenceMs = 2000;  // before the audit, replicas get this long to catch up and pass on proofs

// How many roles get a strategy. Each may be one more Byzantine replica, and so may each time that "leader" gets one.
std::size_t lying_roles(const Scenario& scenario) {
  std::set<ReplicaId> roles;
  std::size_t leaders = 0;
  for (const Step& step : scenario.steps) {
    const auto* const strategy = step.as<fault::SetStrategy>();
    if (strategy == nullptr || !fault::is_role(strategy->replica)) continue;
    const auto [every_ms, times, down_ms] = step.repetition;
    if (strategy->replica != fault::kLeader) roles.insert(strategy->replica);
    else leaders += every_ms == 0 ? 1 : times > 0 ? times : scenario.options.replicas;
  }
  return roles.size() + leaders;
}

// Returns the cluster's options, including the strategies and twins of steps that come before everything else.
sim::ClusterOptions world_options(const Scenario& scenario) {
  sim::ClusterOptions options = simulated_options(scenario);
  options.any_may_lie = lying_roles(scenario) > 0;
  for (const ReplicaId id : scenario.byzantine) options.byzantine.try_emplace(id.value);
  for (const Step& step : scenario.steps) {
    const auto* const strategy = step.as<fault::SetStrategy>();
    const auto* const twin = step.as<fault::Twin>();
    if (step.when.value > 0 || (strategy == nullptr && twin == nullptr)) break;
    if (strategy != nullptr && fault::is_role(strategy->replica)) break;
    if (twin != nullptr) options.twins.insert(twin->replica.value);
    else options.byzantine[strategy->replica.value] = strategy->text();
  }
  return options;
}

bool is_about_safety(std::string_view property) {
  constexpr std::string_view kOthers[] = {"liveness",       "bounded-wait",          "bounded-memory",
                                          "bounded-work",   "no-innocent-throttled", "work-is-charged",
                                          "no-false-twins", "bounded-repair",        "whole-store-starts"};
  return std::ranges::count(kOthers, property) == 0;
}

// Returns the encoded receipt, or no bytes unless a weak quorum has signed the answer that the client accepted.
Bytes simulated_receipt(const sim::Group& group, const sim::Submission& submission) {
  if (submission.request == nullptr) return {};
  const Request& request = *submission.request;
  std::map<Digest, std::vector<Certificate::Entry>> signers;  // by the root that they signed
  for (const auto& [replica, reply] : submission.replies) {
    if (!reply.signed_reply || reply.sequence != submission.sequence || reply.results != submission.results) continue;
    std::vector<Certificate::Entry>& entries = signers[reply.root];
    entries.push_back({replica, reply.signature});
    if (entries.size() < group.quorums().weak) continue;

    const Statement statement = without_signer(reply_statement(group.id(), {}, reply.sequence, reply.root));
    const MerklePath path{reply.path_index, reply.path_leaves, reply.path};
    return encode(
        Receipt{request.client, request.number, request.body, reply.results.list(), path, {statement, entries}});
  }
  return {};
}

// Returns a cluster.toml with the public keys of the group's first configuration. Its addresses are placeholders.
std::string simulated_cluster_file(const sim::Group& group) {
  ClusterConfig config = group.cluster();
  config.fault_injection = true;  // allows a group that is smaller than a real one
  for (auto& [id, member] : config.replicas) member.key = group.crypto().public_key_of({SignerRole::replica, id.value});

  for (auto& [id, client] : config.clients) {
    client.key = group.crypto().public_key_of({SignerRole::client, id.value});
    client.name = adversary::name_of_client(id);
  }
  return breakwater::to_toml(config);
}

class SimulatedTestbed : public Testbed {
 public:
  SimulatedTestbed(const Scenario& scenario, const std::function<void(sim::Cluster&)>& prepare)
      : judging_(judging_of(scenario)), run_(world_options(scenario), is_judged_at_end(), prepare) {
    scenario.network.give_to(world_.network().links().state);
    world_.faults().give_link_settings();
    const auto is_timed = [](const Step& step) { return step.when.kind == Trigger::Kind::at_ms; };
    const bool is_paced = scenario.slots == 0 || scenario.load.value_or(Load()).round_ms > 0;
    if (is_paced && std::ranges::all_of(scenario.steps, is_timed)) stride_ms_ = sim::kTickMs;
    world_.faults().set_rules(scenario.rules);
    for (std::uint32_t host = 0; host < world_.host_count(); ++host) campaign_if_first(host);
    if (!scenario.options.late_clients) connect_clients(scenario);
  }

  std::uint64_t now_ms() const override { return world_.now_ms(); }
  bool advance(std::uint64_t until_ms) override { return run_until(std::min(until_ms, now_ms() + stride_ms_)); }
  SequenceNumber executed() override {
    for (std::uint32_t host = 0; host < world_.host_count(); ++host) {
      if (world_.host(host).is_up() && is_trusted(host))
        executed_ = std::max(executed_, world_.host(host).participant().executed());
    }
    return executed_;
  }
  ViewNumber view() override {
    leader_ = {};
    for (std::uint32_t host = 0; host < world_.host_count(); ++host) {
      if (!world_.host(host).is_up()) continue;
      const EngineStatus status = world_.host(host).status();
      if (is_trusted(host)) view_ = std::max(view_, status.view);
      if (is_trusted(host)) suspects_.insert(status.suspects.begin(), status.suspects.end());
      if (is_leading(status.role) && status.view >= leader_.view) leader_ = {status.view, world_.host(host).id()};
    }
    return view_;
  }
  Leader leader() override { return leader_.replica ? leader_ : Leader{view_, {}}; }
  std::set<ReplicaId> suspects() override { return suspects_; }
  std::vector<ReplicaId> members() override { return world_.group().quorums().ids(); }

  std::size_t submit(const Book& book) override {
    const std::size_t submission = world_.options().own_service
                                       ? world_.clients().submit_text(book.client.value, book.text)
                                       : world_.clients().submit(book.client.value, book.command);
    texts_[submission] = book.text;
    return submission;
  }
  std::optional<Answer> answer_to(std::size_t submission) override {
    const sim::Submission& sent = world_.clients().submission(submission);
    if (sent.results.empty()) return std::nullopt;
    return Answer{sent.client, sent.command, sent.sequence, sent.results.list()[0], texts_.at(submission)};
  }
  Bytes receipt_of(std::size_t submission) override {
    return simulated_receipt(world_.group(), world_.clients().submission(submission));
  }
  std::string cluster_file() override {
    return world_.options().real_crypto ? simulated_cluster_file(world_.group()) : "";
  }
  std::size_t unanswered() override { return world_.clients().open_submissions(); }
  Wait wait_of(std::size_t submission) override {
    const sim::Submission& sent = world_.clients().submission(submission);
    return {static_cast<std::int64_t>(1000 * sent.submitted_ms),
            static_cast<std::int64_t>(1000 * (sent.is_open ? now_ms() : sent.closed_ms))};
  }
  void replace_link_faults(std::span<const fault::Fault> faults) override {
    for (const fault::Fault& each : faults) inject(each);
  }
  void inject(const fault::Fault& fault) override {
    has_recovered_ = std::holds_alternative<fault::Recover>(fault);
    if (has_recovered_) return run_.end_faults();

    const std::uint32_t next_host = world_.host_count();
    fault::inject(world_, fault);
    if (next_host < world_.host_count()) campaign_if_first(next_host);
  }
  std::map<ReplicaId, std::uint64_t> lies() override {
    std::map<ReplicaId, std::uint64_t> counts;
    for (std::uint32_t host = 0; host < world_.host_count(); ++host)
      counts[world_.host(host).id()] += world_.host(host).faults().lies();
    return counts;
  }
  std::uint64_t lies_of_strategies(ReplicaId id) override {
    return world_.host(id.value).faults().lies_of_strategies();
  }
  std::vector<adversary::ScriptLine> script_lines() override { return world_.faults().script_lines(); }
  std::set<ReplicaId> awaiting_faults() override {
    std::set<ReplicaId> ids;
    for (std::uint32_t host = 0; host < world_.host_count(); ++host) {
      const sim::HostCondition& condition = world_.host(host).condition();
      if (world_.host(host).is_up() && !condition.is_dying && (condition.sends_left || condition.commits_left))
        ids.insert(world_.host(host).id());
    }
    return ids;
  }
  std::vector<std::uint64_t> fired() override { return world_.faults().fired(); }
  std::vector<std::uint64_t> end_rules() override {
    std::vector<std::uint64_t> counts = fired();
    world_.faults().end_rules();
    return counts;
  }
  std::uint64_t hostile_frames() override {
    sim::FaultCounts counts = world_.faults().counts();
    return counts[std::string(fault::HostileFrames::kKind.counter)] + counts[std::string(fault::Flood::kKind.counter)];
  }

  std::optional<NotLive> check_liveness(const std::function<void()>& observe) override {
    const std::function<void()> trace = world_.hooks().on_tick;
    world_.hooks().on_tick = [&] {
      if (trace) trace();
      observe();
    };
    if (!trace_hash_) {
      if (has_recovered_ && judging_ != Judging::without_a_rule) run_.check_recovery();
      trace_hash_ = world_.network().trace_hash();
    }
    const std::optional<std::string> missing = run_.await_answers();
    world_.hooks().on_tick = trace;
    if (!run_.violation()) return missing ? std::optional(NotLive{*missing}) : std::nullopt;
    if (run_.violation()->property == "liveness") return NotLive{run_.violation()->detail};
    return NotLive{"the run ended after the violation", true};
  }

  audit::Report audit() override {
    run_until(now_ms() + kEvidenceMs);
    run_.check_stores();
    return run_.audit();
  }

  std::optional<Violation> violation(const audit::Report& report) override {
    if (const auto& found = run_.violation())
      return {{found->property, found->detail, is_about_safety(found->property)}};
    if (!is_judged_at_end()) return std::nullopt;
    if (const auto answer = answer_without_log()) return {{std::string(kAnswerWithoutLog), *answer}};
    if (!report.violated() && has_forked())
      return {{"agreement", "correct replicas decided or executed a slot in different ways"}};
    return std::nullopt;
  }

  // Reports a wrong audit as a failure, because the audit must be right even with too many Byzantine replicas.
  std::vector<std::string> failures() override {
    if (!is_judged_at_end() || !run_.violation() || run_.violation()->property != "proofs") return {};
    return {"the audit is wrong: " + run_.violation()->detail};
  }

  sim::RunResult outcome() const {
    sim::RunResult outcome = run_.outcome();
    outcome.trace_hash = trace_hash_.value_or(outcome.trace_hash);
    return outcome;
  }

 protected:
  // Whether agreement was violated. This oracle compares only correct replicas, so it has no false alarms.
  bool has_forked() const { return run_.oracles().violated_properties().contains("agreement"); }
  bool has_ended() const { return run_.violation() || has_forked(); }

  const Judging judging_;
  sim::Run run_;
  sim::Cluster& world_ = run_.world();

 private:
  bool is_judged_at_end() const {
    return judging_ == Judging::beyond_fault_bound || judging_ == Judging::without_a_rule;
  }

  // After a violation, runs on only for one more view for each replica: a broken group may race through thousands.
  bool run_until(std::uint64_t ms) {
    if (run_.advance(ms)) return true;
    if (judging_ != Judging::past_a_violation) return false;
    if (!last_view_) last_view_ = SimulatedTestbed::view().plus(world_.options().replicas);
    while (now_ms() < ms && view() <= *last_view_) world_.run_for(std::min(sim::kTickMs, ms - now_ms()));
    return view_ <= *last_view_;
  }

  std::optional<std::string> answer_without_log() {
    const audit::AuditedGroup group = sim::audited_group(world_);
    LoggedResults logged;
    for (std::uint32_t host = 0; host < world_.options().hosts(); ++host) {
      if (const auto store = Store::open_any(world_.host(host).disk())) logged.add(*store, group);
    }
    std::vector<Answer> answers;
    for (const auto& [submission, text] : texts_) {
      if (auto answer = answer_to(submission)) answers.push_back(std::move(*answer));
    }
    return logged.answer_without_log(answers);
  }

  // A new client needs answers from a quorum before it sends a request. So a run in which the group stops early would
  // show no request, and a new client would lose each race by a round trip.
  void connect_clients(const Scenario& scenario) {
    std::set<std::uint32_t> clients;
    for (std::uint32_t desk = 1; scenario.slots > 0 && desk <= racing_desks(scenario); ++desk) clients.insert(desk);
    for (const Step& step : scenario.steps) {
      if (const auto* const book = std::get_if<Book>(&step.action)) clients.insert(book->client.value);
    }
    for (const std::uint32_t client : clients) world_.clients().connect(client);
  }

  // If leaders are elected, each process that replica 0 has at the start campaigns, as real processes do.
  void campaign_if_first(std::uint32_t host) {
    const sim::ClusterOptions& options = world_.options();
    if (options.descriptor().elects_leader && !options.any_first_leader && world_.now_ms() == 0 &&
        world_.host(host).id() == ReplicaId(0) && world_.host(host).is_up())
      world_.host(host).campaign();
  }

  // Whether this host's status counts as the group's progress. A Byzantine replica's status counts until its first lie,
  // or if no replica is correct. So declaring a replica Byzantine does not change the run before that lie.
  bool is_trusted(std::uint32_t host) const {
    const sim::ClusterOptions& options = world_.options();
    if (host >= options.hosts()) return false;
    const bool has_lied = world_.host(host).faults().has_lied() || options.twins.contains(host);
    return !has_lied || options.byzantine.size() == options.hosts();
  }

  std::set<ReplicaId> suspects_;
  std::map<std::size_t, std::string> texts_;  // Book::text, for each submission of submit()
  std::uint64_t stride_ms_ = 1;               // the most time that one advance() covers
  SequenceNumber executed_;
  ViewNumber view_;
  std::optional<ViewNumber> last_view_;  // set at the first violation
  Leader leader_;
  bool has_recovered_ = false;  // no fault has followed the last Recover
  std::optional<std::uint64_t> trace_hash_;
};

class PreviewTestbed final : public SimulatedTestbed {
 public:
  PreviewTestbed(const Scenario& scenario, const std::function<void(sim::Cluster&)>& prepare, std::uint64_t limit_ms)
      : SimulatedTestbed(scenario, prepare), limit_ms_(limit_ms) {}

  bool advance(std::uint64_t until_ms) override { return now_ms() < limit_ms_ && SimulatedTestbed::advance(until_ms); }
  ViewNumber view() override { return now_ms() % sim::kTickMs == 0 ? seen_ = SimulatedTestbed::view() : seen_; }
  std::optional<NotLive> check_liveness(const std::function<void()>&) override {
    for (const std::uint64_t end = now_ms() + limit_ms_; unanswered() > 0; SimulatedTestbed::advance(end)) {
      if (now_ms() >= end || has_ended()) return NotLive{"the preview has ended"};
    }
    return std::nullopt;
  }
  audit::Report audit() override { return {}; }

 private:
  const std::uint64_t limit_ms_;
  ViewNumber seen_;  // cached at each tick, because asking each millisecond is expensive
};

// Leaves out all that only a Verdict needs: the progress between the steps, the last command, and the last audit.
class OracleTestbed final : public SimulatedTestbed {
 public:
  using SimulatedTestbed::SimulatedTestbed;

  bool has_load() const override { return true; }
  bool advance(std::uint64_t until_ms) override { return run_.advance(until_ms); }
  std::optional<NotLive> check_liveness(const std::function<void()>&) override {
    run_.check_recovery();
    return std::nullopt;
  }
  audit::Report audit() override { return {}; }
  std::optional<Violation> violation(const audit::Report&) override { return std::nullopt; }
};

}  // namespace

bool exceeds_fault_bound(const Scenario& scenario) {
  const sim::ClusterOptions options = world_options(scenario);
  const auto is_founder = [&](ReplicaId id) { return id.value < options.replicas; };
  return std::ranges::count_if(options.byzantine_ids(), is_founder) > options.max_byzantine() ||
         (options.any_may_lie && options.byzantine.size() + lying_roles(scenario) > options.max_byzantine());
}

Judging judging_of(const Scenario& scenario) {
  if (scenario.options.always_checks_properties) return Judging::by_oracles;
  if (exceeds_fault_bound(scenario)) return Judging::beyond_fault_bound;
  if (scenario.mutant.empty()) return Judging::by_oracles;
  return find_mutant(scenario.mutant).value().is_protocol_rule ? Judging::without_a_rule : Judging::past_a_violation;
}

sim::RunResult run_under_oracles(const Scenario& scenario, const std::function<void(sim::Cluster&)>& prepare) {
  OracleTestbed testbed(scenario, prepare);
  const Verdict verdict = play(scenario, testbed);
  sim::RunResult outcome = testbed.outcome();
  for (const adversary::ScriptLine& line : verdict.timeline.script_lines) {
    if (line.is_error && !outcome.violation) outcome.violation = {"script", line.text};
  }
  return outcome;
}

Simulation simulate(const Scenario& scenario, const std::function<void(sim::Cluster&)>& prepare,
                    const std::function<void(const std::string&)>& progress) {
  switch_mutant(scenario.mutant);
  SimulatedTestbed testbed(scenario, prepare);
  Verdict verdict = play(scenario, testbed, progress);
  return {std::move(verdict), testbed.outcome()};
}

Verdict preview(const Scenario& scenario, std::uint64_t ms) {
  switch_mutant(scenario.mutant);
  SalesWatch sales;
  PreviewTestbed testbed(scenario, [&](sim::Cluster& world) { sales.watch(world); }, ms);
  Verdict verdict = play(scenario, testbed);
  verdict.audit.double_sold = sales.double_sold();
  return verdict;
}

}  // namespace breakwater::scenario
