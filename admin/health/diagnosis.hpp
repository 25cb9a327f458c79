// Turns a health check into one verdict, and into findings that each say how to fix them. `status`, `doctor`, `health`,
// /readyz, the metrics and the dashboard all take their verdict from here.
#pragma once

#include <array>

#include "admin/health/health_check.hpp"

namespace breakwater {

struct Diagnosis {
  // `forked`: the replicas contradict each other. `compromised`: no fork was found, but more replicas count as
  // Byzantine than the group tolerates. In both cases the group may still answer.
  enum class Verdict { healthy, degraded, stuck, cannot_tell, forked, compromised } verdict;
  std::string summary;  // one sentence, without the verdict
  // How many more replicas may fail, and how many of those may lie. Set if the group works, and has not forked.
  std::optional<std::uint32_t> faults_left, liars_left;
  std::optional<OpenSlot> open;  // the slot at which the group is stuck, if a weak quorum names the same one
  std::vector<Finding> findings;
  std::map<ReplicaId, std::string> distrusted;  // replicas that the group cannot rely on, and why
  std::set<ReplicaId> liars;                    // those of them that count as Byzantine, not merely as failed
  std::uint64_t agreed_time_ahead_ms = 0;       // of the replicas' clocks, as a weak quorum reports it
};
inline constexpr std::array<std::string_view, 6> kVerdictNames = {"healthy",     "degraded", "stuck",
                                                                  "cannot_tell", "forked",   "compromised"};
inline std::string_view name_of(Diagnosis::Verdict verdict) { return kVerdictNames[static_cast<std::size_t>(verdict)]; }

// Believes what a replica says about itself, and what a weak quorum says about another; other claims are only quoted.
// So f Byzantine replicas can make a working group look degraded, but never forked. If the check sent a probe (a test
// command), they can neither make a working group look stuck, nor a stuck group healthy.
//
// A finding's `what` says only what was seen or reported. Possible causes belong in its `fix`, as things to check.
Diagnosis diagnose(const HealthCheck& health_check);

// The verdict on one replica, which may be a learner. Returns why it is unhealthy, or nothing.
std::optional<std::string> problem_of(const StatusReport& report, const Diagnosis& diagnosis, const Quorums& quorums);

// A disk is slow if most of its last writes took this long.
inline constexpr std::uint64_t kSlowSyncMs = 100;

}  // namespace breakwater
