// Makes a run's correct replicas record their protocol steps in one file, for the check against the formal model.
#pragma once

#include <filesystem>

#include "lab/sim/cluster/cluster.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater::scenario {

// Both replace the file, and throw UserError if it cannot be written. Call them before the replicas have any input.
void record_steps(sim::Cluster& world, const std::filesystem::path& file);
// The cluster must have fault injection, and must not run yet.
void record_steps(const ClusterDir& cluster, const std::set<ReplicaId>& byzantine, const std::filesystem::path& file);

}  // namespace breakwater::scenario
