// What must hold after every run, no matter which replicas lied or died.
#pragma once

#include "tests/integration/cluster_rig.hpp"

namespace breakwater::testing {

// Expects that the replay ended by itself and that all its `commands` were answered. Returns its summary.
Json expect_all_answered(const ProcessResult& replay, int commands);

// Expects that `audit` finds nothing wrong, based on a checkpoint that all stores share. Returns its report.
Json expect_safe(const ClusterRig& rig);

// Waits until all replicas are up and have the same executed slot and state digest.
void expect_agreement(const ClusterRig& rig);

// The last executed slot in `status`: for one replica (0 if it is down), or the highest of all.
std::uint64_t executed(const Json& replica);
std::uint64_t highest_executed(const Json& status);

// Counts the desks' accepted commands in one replica's log. A request that is in two slots counts once.
int accepted_in_log(const ClusterRig& rig, int replica);

}  // namespace breakwater::testing
