// The processes of a scenario count its rules in one mapped file. So `count` holds for the whole group, and a crash
// loses no count.
#pragma once

#include <filesystem>

#include "faults/adversary/replica_faults.hpp"

namespace breakwater {

inline constexpr std::string_view kRuleCountsFile = "rule-counts";  // in the cluster's directory; 8 bytes for each rule

// Creates the file if it is missing. Returns null if there are no rules, or if the file cannot be mapped.
adversary::RuleCounts map_rule_counts(const std::filesystem::path& cluster_dir, std::size_t rules);

}  // namespace breakwater
