// Fault injection into a running replica: its strategy, the rules of a scenario, and the twins of its peers.

#include <algorithm>

#include "core/mutant.hpp"
#include "lab/injection/scenario_progress.hpp"
#include "lab/scenario/file.hpp"
#include "node/host/process_host.hpp"
#include "store/files/durable_file.hpp"

namespace breakwater {

// An engine that does not know the strategy follows the protocol.
void ProcessHost::apply_strategy() {
  const auto strategy = adversary::parse_strategy(strategy_, latest());
  faults_->set_strategy(strategy ? std::optional(*strategy) : std::nullopt);
  was_byzantine_ = update_mark(kByzantineMark, is_lying_strategy(byzantine()));
  was_mutant_ = update_mark(kMutantMark, is_any_mutant_active());
}

// Returns whether the mark applies to this configuration.
bool ProcessHost::update_mark(std::string_view name, bool applies_now) {
  const std::filesystem::path file = options_.data_dir / name;
  if (marks_configuration(file, latest().number)) return true;
  if (applies_now && !write_durably(file, as_bytes(std::to_string(latest().number)), {.replaces = true}))
    log_.warn("{} cannot be written, so this replica will forget that it was faulty", file.string());
  return applies_now;
}

InjectedFaults ProcessHost::injected_faults() const {
  return {.mutant = std::string(is_any_mutant_active() ? requested_mutant() : ""),
          .is_marked = was_byzantine_ || was_mutant_};
}

std::expected<void, RejectReason> ProcessHost::set_faults(const SetFaults& faults) {
  const auto malformed = std::unexpected(RejectReason::malformed);
  const std::string strategy = faults.strategy.value_or(""), text = faults.scenario.value_or("");
  if (!strategy.empty() && !adversary::parse_strategy(strategy, latest())) return malformed;
  const auto rules = text.empty() ? scenario::Scenario() : scenario::parse(text, "", scenario::Target::live);
  const auto is_peer = [&](const auto& twin) {
    return twin.first != options_.self && latest().member(twin.first) != nullptr &&
           latest().member(kFirstTwin.plus(twin.first.value)) == nullptr;
  };
  if (!rules || !std::ranges::all_of(faults.twins, is_peer)) return malformed;

  if (faults.strategy && std::exchange(strategy_, strategy) != strategy) {
    apply_strategy();
    if (strategy.empty()) log_.warn("*** FAULT INJECTION: this replica follows the protocol again ***");
    else log_.warn("*** FAULT INJECTION: this replica is Byzantine and plays '{}' ***", byzantine());
  }
  if (faults.scenario && std::exchange(scenario_, text) != text) {
    const bool is_byzantine = rules->byzantine.contains(options_.self);
    was_byzantine_ = update_mark(kByzantineMark, is_byzantine);
    ScenarioProgress progress;
    if (options_.is_controlled) progress = ScenarioProgress(options_.data_dir.parent_path(), rules->rules.size());
    faults_->time_ms = std::bind_front(&ScenarioProgress::elapsed_ms, progress, options_.clocks);
    if (text.empty()) faults_->end_rules();
    else faults_->set_rules(rules->rules, rules->byzantine, progress.rule_counts(), random_u64());
    log_.warn("*** FAULT INJECTION: the rules of a scenario {}{} ***", text.empty() ? "have ended" : "apply",
              is_byzantine ? ", and this replica is Byzantine" : "");
  }
  for (const auto& [id, port] : faults.twins) {
    if (std::exchange(links_.twins[id], port) == port) continue;
    const auto connected = connect({});
    log_.warn("*** FAULT INJECTION: replica {} also runs on port {}{} ***", id.value, port,
              connected ? "" : ", but " + connected.error());
  }
  return {};
}

}  // namespace breakwater
