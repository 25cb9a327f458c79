// Finds the slots that the audit cannot vouch for, because it lacks the store of a member of an ended configuration.
//
// A member decides only slots of its own configuration, and the next one begins from the reconfiguration's state. So a
// member of an ended configuration can contradict the slots up to that reconfiguration, and no later ones.
#pragma once

#include <set>

#include "audit/audited_group.hpp"

namespace breakwater::audit {

// What one store shows of its owner's own decisions.
struct StoreCoverage {
  ReplicaId replica;
  bool is_intact;
  std::set<Digest> voted_in;  // the names of the configurations in which its owner voted with this store
  SequenceNumber holds_from;  // its earlier slots have expired, or cannot be compared
  SequenceNumber end;         // the last slot that it decided
  bool has_left;              // its replica stopped voting when it heard that the configuration of slot `end` was over
};

// A member of an ended configuration whose decisions the audit could not see.
struct CoverageGap {
  enum class Why : std::uint8_t { missing, damaged, ends_early };  // what is wrong with the store that it used then

  ReplicaId replica;
  std::uint32_t configuration;  // the latest configuration with such a gap
  SequenceNumber to;            // the last slot of that configuration
  Why why;
};

struct Coverage {
  SequenceNumber from{1};                  // from this slot on, no decision of an ended configuration is unknown
  std::vector<CoverageGap> coverage_gaps;  // at most one per replica; slots that have merely expired make no gap
};

// Finds the gaps in all ended configurations. A convicted member needs a store too: its key may have leaked only later.
Coverage coverage_of_ended(const AuditedGroup& group, std::span<const StoreCoverage> store_coverages);

}  // namespace breakwater::audit
