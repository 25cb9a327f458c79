// Finds the slots that a store could contradict although the audit has not seen it.
//
// A member decides only slots of its own configuration, and the next configuration begins from the reconfiguration's
// state. So what a member of an ended configuration decided can contradict the slots up to that reconfiguration, and no
// later ones.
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
  bool has_left;              // it heard that the configuration of slot `end` is over, and stopped voting there
};

// What a member of an ended configuration decided up to a slot is not known here.
struct CoverageGap {
  enum class Why : std::uint8_t { missing, damaged, ends_early };  // what is wrong with its store of that time

  ReplicaId replica;
  std::uint32_t configuration;  // the latest configuration with such a gap
  SequenceNumber to;            // the last slot of that configuration
  Why why;
};

struct Coverage {
  SequenceNumber from{1};                  // from this slot on, no decision of an ended configuration is unknown
  std::vector<CoverageGap> coverage_gaps;  // one per replica; none for slots that expired
};

// A convicted member is needed like any other: its key may have leaked after the end, so it may have been correct.
Coverage coverage_of_ended(const AuditedGroup& group, std::span<const StoreCoverage> store_coverages);

}  // namespace breakwater::audit
