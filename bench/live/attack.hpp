// Injects a fault into a group in the middle of a benchmark's load, and audits the group afterwards.
#pragma once

#include "admin/process/live_group.hpp"
#include "bench/live/load.hpp"
#include "bench/result.hpp"

namespace breakwater {

// A callback that gets the benchmark's current activity in a few words, several times a second.
using BenchProgress = std::function<void(const std::string&)>;

// Runs `load`, which must have begun, for `length`, and injects `fault` after half of that time. The fault stays. If
// the group still books nothing at the end, it waits up to ten seconds more. Returns the timeline and its figures.
// Throws ExperimentFailed, UserError.
bench::AttackOutcome attack_under_load(LiveGroup& group, BenchLoad& load, const bench::Fault& fault,
                                       std::chrono::milliseconds length, const BenchProgress& progress);

// Audits the stores of a group whose replicas have stopped. Throws ExperimentFailed, UserError.
bench::AuditFindings audit_group(const ClusterDir& cluster, const BenchProgress& progress);

}  // namespace breakwater
