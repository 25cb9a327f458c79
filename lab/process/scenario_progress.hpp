// The processes of a scenario share one mapped file. It has the time at which the scenario began, and how often each
// rule has fired. So a rule's `count` and `time_ms` hold for the whole group, and a crash loses neither.
#pragma once

#include <filesystem>

#include "lab/adversary/replica_faults.hpp"
#include "node/os/clocks.hpp"

namespace breakwater {

// In the cluster's directory. It has 8 bytes for the start time, and then 8 for each rule.
inline constexpr std::string_view kScenarioProgressFile = "scenario-progress";

// A replica also reports a rule's count under this name, among StatusReport::debug_counters. `rule` counts from 0.
inline std::string counter_of_rule(std::size_t rule) { return "rule_" + std::to_string(rule + 1) + "_fired"; }
inline const std::string kCounterOfLies = "lies", kCounterOfStrategies = "lies_of_strategies";  // since the start
inline const std::string kCounterOfHostFaults = "host_faults";                                  // those in force

// Copies share the mapping.
class ScenarioProgress {
 public:
  ScenarioProgress() = default;
  // Creates the file if it is missing. Maps nothing if there are no rules, or if the file cannot be mapped.
  ScenarioProgress(const std::filesystem::path& cluster_dir, std::size_t rules);

  bool is_mapped() const { return start_time_ms_ != nullptr; }
  // Null if nothing is mapped.
  const adversary::RuleCounts& rule_counts() const { return rule_counts_; }

  void begin(const Clocks& clocks);
  // The time since any process called begin(). It is 0 before that, and if nothing is mapped.
  std::uint64_t elapsed_ms(const Clocks& clocks) const;

 private:
  std::shared_ptr<std::uint64_t> start_time_ms_;  // on the host's steady clock; 0 until the scenario begins
  adversary::RuleCounts rule_counts_;
};

}  // namespace breakwater
