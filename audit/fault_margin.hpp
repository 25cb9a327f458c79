// Computes how many more crashes and Byzantine faults a group survives. The audit uses it, and so does every verdict on
// a running group (admin/health/diagnosis.hpp).
#pragma once

#include <string>

#include "core/quorum.hpp"

namespace breakwater {

// The two kinds of faults have separate bounds. Agreement needs a correct replica in any two quorums, and only
// Byzantine replicas endanger that. Progress needs a quorum, and both kinds may withhold their votes.
struct FaultMargin {
  bool is_compromised = false;     // more replicas lie than the group tolerates; both counts are 0 then
  std::uint32_t crashes_left = 0;  // how many more replicas may fail
  std::uint32_t liars_left = 0;    // how many of those may lie
};

inline std::uint32_t tolerated_liars(const Quorums& quorums, bool signs) { return signs ? quorums.f : 0; }

// Returns the margin if `liars` members are known to lie, and `spare` reliable voters remain beyond a quorum.
FaultMargin fault_margin(const Quorums& quorums, bool signs, std::size_t liars, std::uint32_t spare = 0);

// Returns the words that follow "the group survives", such as "2 more crashes or 1 more liar".
std::string margin_text(const FaultMargin& margin);

}  // namespace breakwater
