// A fault in the middle of a load, and the audit after it.
#pragma once

#include "admin/process/live_group.hpp"
#include "bench/live/load.hpp"
#include "bench/result.hpp"

namespace breakwater {

// Gets a few words on the present step, several times a second.
using BenchProgress = std::function<void(const std::string&)>;

// Runs `load`, which must have begun, for `length`, and injects `fault` after half of that time. The fault stays. If
// the outage lasts at the end, it waits up to ten seconds more. Returns the timeline and its figures. Throws
// ExperimentFailed, UserError.
bench::Attack attack_under_load(LiveGroup& group, BenchLoad& load, const bench::Fault& fault,
                                std::chrono::milliseconds length, const BenchProgress& progress);

// The group's replicas must have stopped. Throws ExperimentFailed, UserError.
bench::AuditFindings audit_group(const ClusterDir& cluster, const BenchProgress& progress);

}  // namespace breakwater
