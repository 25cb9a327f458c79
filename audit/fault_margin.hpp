// How many more faults a group survives. Every verdict gets that from here: those on a running group through
// admin/health/diagnosis.hpp, and the audit's.
#pragma once

#include <string>

#include "core/quorum.hpp"

namespace breakwater {

// Liars and crashes have separate bounds. Agreement needs a correct replica in any two quorums, and only liars endanger
// that. Progress needs a quorum, and a liar may withhold its vote like a replica that has crashed.
struct FaultMargin {
  bool is_compromised = false;     // more replicas lie than the group tolerates; both counts are 0 then
  std::uint32_t crashes_left = 0;  // how many more replicas may fail
  std::uint32_t liars_left = 0;    // how many of those may lie
};

// `signs` says whether the replicas sign their votes.
inline std::uint32_t tolerated_liars(const Quorums& quorums, bool signs) { return signs ? quorums.f : 0; }

// `liars` members are known to lie. `spare` reliable voters remain beyond a quorum.
FaultMargin fault_margin(const Quorums& quorums, bool signs, std::size_t liars, std::uint32_t spare = 0);

// Completes "the group survives": "2 more crashes or 1 more liar".
std::string margin_text(const FaultMargin& margin);

}  // namespace breakwater
