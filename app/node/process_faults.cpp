// Fault injection into a running replica: its strategy, the rules of a scenario, and the twins of its peers.

#include <algorithm>
#include <fstream>

#include "app/node/faults/rule_counts.hpp"
#include "app/node/host/process_host.hpp"
#include "faults/scenario/file.hpp"
#include "store/files/durable_file.hpp"

namespace breakwater {

// An engine that does not know the strategy follows the protocol.
void ProcessHost::apply_strategy() {
  const auto strategy = adversary::parse_strategy(strategy_, latest());
  faults_->set_strategy(strategy ? std::optional(*strategy) : std::nullopt);
  update_was_byzantine(strategy.has_value());
}

// The file holds the number of the last configuration in which the replica was told to lie.
void ProcessHost::update_was_byzantine(bool is_byzantine_now) {
  const std::filesystem::path file = options_.data_dir / "byzantine";
  std::uint32_t byzantine_in = 0;
  std::ifstream(file) >> byzantine_in;
  was_byzantine_ = is_byzantine_now || byzantine_in == latest().number;
  if (is_byzantine_now && !write_durably(file, as_bytes(std::to_string(latest().number)), {.replaces = true}))
    log_.warn("{} cannot be written, so this replica may later take its store for an old copy", file.string());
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
    update_was_byzantine(is_byzantine);
    const auto counts =
        options_.is_controlled ? map_rule_counts(options_.data_dir.parent_path(), rules->rules.size()) : nullptr;
    if (text.empty()) faults_->end_rules();
    else faults_->set_rules(rules->rules, rules->byzantine, counts, random_u64());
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
