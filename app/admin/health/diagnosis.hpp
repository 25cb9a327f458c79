// Turns a health check into one verdict, and into findings that each say how to fix them.
#pragma once

#include "app/admin/health/health_check.hpp"

namespace breakwater {

struct Finding {
  std::string cause;  // one word for scripts; docs/operations.md, "When something is wrong", lists them
  std::optional<ReplicaId> replica;
  std::string what, fix;
};

struct Diagnosis {
  enum class Verdict { healthy, degraded, stuck, cannot_tell } verdict;
  std::optional<std::uint32_t> faults_left;  // set if the group works
  std::optional<OpenSlot> open;              // of a stuck group, if a weak quorum names the same one
  std::vector<Finding> findings;
};

// It believes what a replica says about itself, and what a weak quorum says about another. Any other claim is shown as
// one replica's word. So a liar can make a working group look degraded, but never stuck, and it cannot make a stuck
// group look healthy.
Diagnosis diagnose(const HealthCheck& health_check);

// A disk is slow if most of its last writes took this long.
inline constexpr std::uint64_t kSlowSyncMs = 100;

}  // namespace breakwater
