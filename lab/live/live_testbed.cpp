#include "lab/live/live_testbed.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "admin/health/group_status.hpp"
#include "admin/interrupts.hpp"
#include "admin/stores/cluster_audit.hpp"
#include "admin/stores/store_files.hpp"
#include "core/text/plural.hpp"
#include "gateway/dashboard/event_buffer.hpp"
#include "lab/process/script_output.hpp"
#include "lab/services.hpp"
#include "lab/trace/step_recorder.hpp"

namespace breakwater::scenario {

namespace {

constexpr std::uint64_t kAdvanceMs = 5;
constexpr std::chrono::milliseconds kStatusInterval{20};
constexpr std::uint64_t kAnswerMs = 15'000;    // the wait for an answer; longer than a view change
constexpr std::uint64_t kNoQuorumMs = 1500;    // how long a group without a quorum gets to answer
constexpr std::uint64_t kPassProofsMs = 2000;  // for evidence to spread; the simulator waits as long
constexpr std::uint64_t kCatchUpMs = 10'000;
constexpr std::uint64_t kWaitLineMs = 3000;

// Whether the replica has archived all decided slots. That takes a tick or two, and the audit reads only the archive.
bool has_archived_all(const ClusterDir& cluster, const StatusReport& report) {
  const auto lock = lock_forks();
  const auto file = StoreFile::open(cluster, report.replica);
  if (file == nullptr || report.executed.value == 0) return true;
  const auto key = file->store().last_key(Table::archive);
  return key && *key && sequence_of_key(**key) >= report.executed;
}

}  // namespace

LiveTestbed::LiveTestbed(const Scenario& scenario, LiveGroup& group)
    : scenario_(scenario), group_(group), earlier_lies_(group.lies()), start_(std::chrono::steady_clock::now()) {
  clients_.add_dir(group_.cluster().dir);
  group_.begin_rules(scenario);
}

std::uint64_t LiveTestbed::now_ms() const {
  return std::chrono::floor<std::chrono::milliseconds>(std::chrono::steady_clock::now() - start_).count();
}

// Takes progress from the clients' answers too, because they show a slot sooner than a status report does.
bool LiveTestbed::advance(std::uint64_t until_ms) {
  if (was_interrupted()) throw ExperimentFailed("interrupted");
  group_.release();
  const std::uint64_t now = now_ms();
  clients_.receive(std::chrono::milliseconds(std::clamp(until_ms, now, now + kAdvanceMs) - now));
  observe(kStatusInterval, clients_.highest_slot());
  return true;
}

void LiveTestbed::observe(std::chrono::milliseconds interval, SequenceNumber answered) {
  executed_ = std::max(executed_, answered);
  group_.poll(interval);
  for (const StatusReport* report : trusted_reports()) {
    executed_ = std::max(executed_, report->executed);
    view_ = std::max(view_, report->view);
  }
}

std::vector<const StatusReport*> LiveTestbed::trusted_reports() const {
  std::vector<const StatusReport*> reports = group_.reports();
  if (byzantine_.size() < group_.cluster().quorums().n)
    std::erase_if(reports, [this](const StatusReport* report) { return byzantine_.contains(report->replica); });
  return reports;
}

Leader LiveTestbed::leader() {
  std::optional<Leader> found;
  for (const StatusReport* report : group_.reports()) {
    if (is_leading(report->role) && (!found || report->view >= found->view)) found = {report->view, report->replica};
  }
  return found.value_or(Leader{view_, {}});
}

std::set<ReplicaId> LiveTestbed::suspects() {
  std::set<ReplicaId> ids;
  for (const StatusReport* report : trusted_reports()) ids.insert(report->suspects.begin(), report->suspects.end());
  return ids;
}

std::uint64_t LiveTestbed::lies_of_strategies(ReplicaId id) {
  group_.ask();
  return group_.lies_of_strategies(id);
}

std::map<ReplicaId, std::uint64_t> LiveTestbed::lies() {
  if (!byzantine_.empty()) group_.ask();
  std::map<ReplicaId, std::uint64_t> lies = group_.lies();
  for (auto& [id, count] : lies) count -= std::min(count, earlier_lies_[id]);
  return lies;
}

// A replica on another host keeps its lines in its own directory, and only reports its error.
std::vector<adversary::ScriptLine> LiveTestbed::script_lines() {
  if (byzantine_.empty()) return {};
  std::vector<adversary::ScriptLine> lines;
  const std::uint64_t began_ms = gateway::wall_ms() - now_ms() - 1;
  for (const std::filesystem::path& dir : std::set{group_.cluster().dir, group_.twins_dir()}) {
    for (const ReplicaId id : byzantine_)
      lines.append_range(read_script_lines(ClusterDir{dir, group_.cluster().config}.replica_dir(id)));
  }
  std::erase_if(lines, [&](const adversary::ScriptLine& line) { return line.at_ms < began_ms; });
  for (adversary::ScriptLine& line : lines) line.at_ms -= began_ms;
  std::ranges::stable_sort(lines, {}, &adversary::ScriptLine::at_ms);

  for (const StatusReport* report : group_.reports()) {
    const std::optional<std::string> error = script_error_in(*report);
    if (error && byzantine_.contains(report->replica) &&
        !std::ranges::contains(lines, *error, &adversary::ScriptLine::text))
      lines.push_back({now_ms(), report->replica, *error, true});
  }
  return lines;
}

void LiveTestbed::show_wait(const std::function<std::string()>& what) {
  const std::uint64_t now = now_ms();
  if (!on_wait || now < wait_shown_ms_ + kWaitLineMs) return;
  wait_shown_ms_ = now;
  on_wait(fmt::format("{} s, {} {}, slot {}: waiting for {}", now / 1000, scenario_.options.descriptor().view_word,
                      view_.value, executed_.value, what()));
}

std::size_t LiveTestbed::submit(const Book& book) {
  group_.release();
  return clients_.submit(book);
}

void LiveTestbed::inject(const fault::Fault& fault) {
  if (const auto* const strategy = std::get_if<fault::SetStrategy>(&fault)) byzantine_.insert(strategy->replica);
  group_.inject(fault);
  if (std::holds_alternative<fault::Twin>(fault)) clients_.add_dir(group_.twins_dir());
  if (const auto* const crash = std::get_if<fault::Crash>(&fault); crash != nullptr && on_crash)
    on_crash(crash->replica);
}

std::vector<std::uint64_t> LiveTestbed::end_rules() {
  group_.end_rules();
  return group_.fired();
}

// Waits for all answers. It allows one failed view for each replica, and the view-change timeout doubles with each.
std::optional<NotLive> LiveTestbed::check_liveness(const std::function<void()>& observe) {
  const ProtocolSettings& protocol = group_.cluster().config.protocol;
  const std::uint64_t start = now_ms(), last_view = view_.value + scenario_.options.replicas;
  for (std::uint64_t since = start; unanswered() > 0;) {
    const std::uint64_t view_change_ms =
        std::min<std::uint64_t>(protocol.view_change_timeout_cap_ms,
                                protocol.view_change_timeout_ms << std::min<std::uint64_t>(view_.value, 8));
    const bool has_quorum = group_.has_quorum();
    const std::uint64_t end = since + (has_quorum ? kAnswerMs + view_change_ms : kNoQuorumMs);
    if (now_ms() >= end) {
      return NotLive{fmt::format("{} got no answer in {:.1f} s{}", plural(unanswered(), "command"),
                                 static_cast<double>(now_ms() - start) / 1000,
                                 has_quorum ? "" : "; no quorum of replicas runs and is connected")};
    }
    show_wait([&] {
      return fmt::format("the answer to {}, {}{}", plural(unanswered(), "command"), time_left_in_words(now_ms(), end),
                         view_.value < last_view ? " unless the group moves on" : "");
    });
    const ViewNumber before = view_;
    advance(end);
    observe();
    if (view_ > before && view_.value <= last_view) since = now_ms();
  }
  return std::nullopt;
}

// Lets the correct replicas catch up, and send each other their evidence. It returns early once they have done both.
void LiveTestbed::settle() {
  const bool can_catch_up =
      group_.has_quorum() && !group_.has_link_faults() && byzantine_.size() <= group_.cluster().quorums().f;
  for (const std::uint64_t start = now_ms();; advance(now_ms() + kAdvanceMs)) {
    const std::vector<const StatusReport*> reports = trusted_reports();
    const bool has_proofs =
        !group_.cluster().config.descriptor().signs || std::ranges::includes(suspects(), byzantine_);
    const bool has_caught_up = std::ranges::all_of(reports, [&](const StatusReport* report) {
      return report->executed == executed_ && has_archived_all(group_.cluster(), *report);
    });
    has_converged_ = has_caught_up && std::ranges::all_of(reports, [&](const StatusReport* report) {
                       return report->view == reports.front()->view;
                     });
    const std::uint64_t wait_ms = !has_caught_up && can_catch_up ? kCatchUpMs : kPassProofsMs;
    if ((has_converged_ && has_proofs) || now_ms() >= start + wait_ms) return;
    show_wait([&] {
      return fmt::format("the replicas to {}, {}", has_converged_ ? "pass on their proofs" : "catch up",
                         time_left_in_words(now_ms(), start + wait_ms));
    });
  }
}

audit::Report LiveTestbed::audit() {
  settle();
  clients_.stop();
  group_.stop();
  const ClusterDir& cluster = group_.cluster();
  if (!group_.owns_processes() && !cluster.has_all_stores()) {
    audit::Report report;
    report.verdict = audit::Verdict::indeterminate;
    report.uncertainties.push_back({audit::Uncertainty::Kind::stores_elsewhere});
    report.accused = ask_group(cluster, std::chrono::seconds(5), false).convicted(cluster.config);
    return report;
  }

  const auto lock = lock_forks();
  const auto show_progress = [this](ReplicaId owner, audit::Progress read) {
    if (was_interrupted()) throw ExperimentFailed("interrupted");
    show_wait([&] { return fmt::format("the audit of replica {}, {} slots left", owner.value, read.slots_left); });
  };
  return audit_stores(cluster, show_progress, program_with(scenario_.options.own_service));
}

std::optional<Testbed::Violation> LiveTestbed::violation(const audit::Report& report) {
  if (clients_.submitted() == 0) return std::nullopt;
  const auto lock = lock_forks();
  if (const auto answer =
          clients_.answer_without_log(group_.cluster(), program_with(scenario_.options.own_service), report))
    return {{std::string(kAnswerWithoutLog), *answer}};
  return std::nullopt;
}

std::vector<std::string> LiveTestbed::failures() {
  std::vector<std::string> found;
  for (const auto& [id, sentence] : group_.unexpected_exits()) {
    if (!byzantine_.contains(id)) found.push_back(sentence);
  }
  return found;
}

RecordedRun play_live(const Scenario& scenario, const LiveOptions& options,
                      const std::function<void(const std::string&)>& progress) {
  catch_interrupts();
  use_mutant_everywhere(scenario.mutant);
  std::optional<ScratchDirectory> scratch;
  if (options.keep.empty()) scratch.emplace("scenario");
  const ClusterDir made =
      make_cluster_for(scenario, scratch ? scratch->path() / "cluster" : directory_to_keep(options.keep));
  if (!options.steps.empty()) events::record_steps(made, scenario.byzantine, options.steps);

  LiveGroup group(made, {twinned_in(scenario), options.with_events});
  group.set_network(scenario.network, scenario.options.seed);
  LiveTestbed testbed(scenario, group);
  if (options.with_receipts) testbed.clients().want_receipts();
  testbed.on_wait = progress;
  RecordedRun run{scenario, Target::live, gateway::wall_ms() - testbed.now_ms()};
  if (options.with_events)
    testbed.on_crash = [&](ReplicaId id) { run.events.push_back({"down", gateway::wall_ms(), id}); };
  run.verdict = play(scenario, testbed, [&](const std::string& line) {
    if (options.with_events) run.events.push_back({"note", gateway::wall_ms(), std::nullopt, {{"text", line}}});
    if (progress) progress(line);
  });
  if (!options.with_events) return run;
  for (const std::filesystem::path& dir : std::set{testbed.group().cluster().dir, testbed.group().twins_dir()}) {
    const ClusterDir cluster{dir, testbed.group().cluster().config};
    for (const ReplicaId id : cluster.quorums().ids()) read_trace(cluster.replica_dir(id), run.events);
  }
  return run;
}

}  // namespace breakwater::scenario
