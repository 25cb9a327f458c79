#include "faults/scenario/simulate.hpp"

#include <algorithm>

namespace breakwater::scenario {

namespace {

constexpr std::uint64_t kEvidenceMs = 2000;  // before the audit, replicas get this long to catch up and pass on proofs

std::string strategy_text(const SetStrategy& step) { return step.name == "none" ? "" : step.name; }

// Strategies and twins that come before everything else are there from the start.
sim::ClusterOptions world_options(const Scenario& scenario) {
  sim::ClusterOptions options = scenario.options;
  for (const ReplicaId id : scenario.byzantine) {
    if (options.search_adversary != id.value) options.byzantine.try_emplace(id.value);
  }
  for (const Step& step : scenario.steps) {
    const auto* const strategy = std::get_if<SetStrategy>(&step.action);
    const auto* const twin = std::get_if<Twin>(&step.action);
    if (step.when.value > 0 || (strategy == nullptr && twin == nullptr)) break;
    if (twin != nullptr) options.twins.insert(twin->replica.value);
    else options.byzantine[strategy->replica.value] = strategy_text(*strategy);
  }
  return options;
}

// Spare hosts do not count: the simulator lets them join only within the budget.
bool has_too_many_liars(const sim::ClusterOptions& options) {
  std::uint32_t liars = 0;
  for (std::uint32_t id = 0; id < options.replicas; ++id)
    liars += options.byzantine.contains(id) || options.twins.contains(id) || options.search_adversary == id;
  return liars > (options.engine == sim::Engines::raft ? 0 : Quorums::byzantine(options.replicas).f);
}

class SimulatedTestbed final : public Testbed {
 public:
  SimulatedTestbed(const Scenario& scenario, const sim::ClusterOptions& options,
                   const std::function<void(sim::Cluster&)>& prepare)
      : run_(options, has_too_many_liars(options), prepare), world_(run_.world()) {
    const auto is_timed = [](const Step& step) { return step.when.kind == Trigger::Kind::at_ms; };
    if (scenario.slots == 0 && std::ranges::all_of(scenario.steps, is_timed)) stride_ms_ = sim::Cluster::kTickMs;
    world_.set_rules(scenario.rules);
    if (options.engine == sim::Engines::raft && !options.any_first_leader) world_.campaign(0);
  }

  std::uint64_t now_ms() const override { return world_.now_ms(); }
  bool advance(std::uint64_t until_ms) override { return run_.advance(std::min(until_ms, now_ms() + stride_ms_)); }
  SequenceNumber executed() override {
    for_each_witness([&](std::uint32_t id) { executed_ = std::max(executed_, world_.replica(id).executed()); });
    return executed_;
  }
  ViewNumber view() override {
    for_each_witness([&](std::uint32_t id) { view_ = std::max(view_, world_.status(id).view); });
    return view_;
  }

  void submit(ClientId client, const booking::Command& command) override {
    const auto sample = world_.options().own_service.sample_command;
    if (sample != nullptr) world_.submit_text(client.value, sample(0));
    else world_.submit(client.value, command);
  }
  std::size_t unanswered() override { return world_.open_submissions(); }
  void apply(const Step& step) override {
    if (!std::holds_alternative<Book>(step.action)) has_recovered_ = std::holds_alternative<Recover>(step.action);
    std::visit([this](const auto& action) { carry_out(action); }, step.action);
  }
  std::vector<std::uint64_t> end_rules() override { return world_.end_rules(); }

  std::optional<std::string> check_liveness() override {
    if (!trace_hash_) {
      if (has_recovered_) run_.check_recovery();
      trace_hash_ = world_.trace_hash();
    }
    const std::optional<std::string> missing = run_.await_answers();
    if (!run_.violation()) return missing;
    return concerns_liveness(*run_.violation()) ? run_.violation()->detail : "the run ended at the violation";
  }

  audit::Report audit() override {
    run_.advance(now_ms() + kEvidenceMs);
    run_.check_stores();
    return run_.audit();
  }

  std::optional<Violation> violation() override {
    if (const auto& found = run_.violation()) return {{found->property, found->detail, !concerns_liveness(*found)}};
    if (const auto& seen = run_.oracles().violation()) return {{seen->property, seen->detail, false}};
    return std::nullopt;
  }

  sim::Outcome outcome() const {
    sim::Outcome outcome = run_.outcome();
    outcome.trace_hash = trace_hash_.value_or(outcome.trace_hash);
    return outcome;
  }

 private:
  static bool concerns_liveness(const sim::Violation& violation) {
    return violation.property == "liveness" || violation.property == "starvation";
  }

  // Visits the correct replicas that are up. If no replica is correct, the liars will do.
  void for_each_witness(const std::function<void(std::uint32_t)>& visit) const {
    const std::uint32_t hosts = world_.options().hosts();
    const bool all_lie = world_.options().byzantine.size() == hosts;
    for (std::uint32_t id = 0; id < hosts; ++id) {
      if (world_.is_up(id) && (all_lie || !world_.is_byzantine(id))) visit(id);
    }
  }

  void carry_out(const Crash& step) { world_.apply({now_ms(), sim::FaultKind::crash, step.replica.value}); }
  void carry_out(const Restart& step) {
    if (world_.is_up(step.replica.value)) world_.crash(step.replica.value);
    if (step.amnesia) world_.restart_with_amnesia(step.replica.value);
    else world_.revive(step.replica.value);
  }
  void carry_out(const Partition& step) {
    std::vector<std::uint32_t> sides;
    for (std::uint32_t place = 0; place < world_.places(); ++place) {
      const ReplicaId id = world_.id_at(place);
      std::vector<std::uint32_t> named_in;
      for (std::uint32_t group = 0; group < step.groups.size(); ++group) {
        if (std::ranges::count(step.groups[group], id) > 0) named_in.push_back(group);
      }
      if (named_in.empty()) sides.push_back(static_cast<std::uint32_t>(step.groups.size()) + place);
      else sides.push_back(place == id.value ? named_in.front() : named_in.back());
    }
    world_.set_sides(sides);
  }
  void carry_out(const Heal&) { world_.apply({now_ms(), sim::FaultKind::heal}); }
  void carry_out(const SetStrategy& step) { world_.set_strategy(step.replica.value, strategy_text(step)); }
  void carry_out(const Twin& step) { world_.start_twin(step.replica.value); }
  void carry_out(const Book& step) { world_.submit_text(step.client.value, step.text); }
  void carry_out(const Recover&) { run_.end_faults(); }
  void carry_out(sim::FaultEvent fault) {
    fault.at_ms = now_ms();
    world_.apply(fault);
  }

  sim::Run run_;
  sim::Cluster& world_;
  std::uint64_t stride_ms_ = 1;  // longer if nothing waits for a slot or a view
  SequenceNumber executed_;
  ViewNumber view_;
  bool has_recovered_ = false;  // no fault has followed the last Recover
  std::optional<std::uint64_t> trace_hash_;
};

}  // namespace

Simulation simulate(const Scenario& scenario, const std::function<void(sim::Cluster&)>& prepare,
                    const std::function<void(const std::string&)>& progress) {
  SimulatedTestbed testbed(scenario, world_options(scenario), prepare);
  Verdict verdict = play(scenario, testbed, progress);
  return {std::move(verdict), testbed.outcome()};
}

}  // namespace breakwater::scenario
