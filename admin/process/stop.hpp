// Stops a cluster's local replicas, however they were started.
#pragma once

#include <chrono>
#include <optional>
#include <set>

#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

struct StoppedReplicas {
  std::set<ReplicaId> stopped;
  std::size_t killed = 0;      // how many of them did not stop in time
  std::set<ReplicaId> hidden;  // replicas that run, but cannot be signaled from here
};

// Stops one replica, if it runs. Throws UserError if it cannot.
void stop_replica(const ClusterDir& cluster, ReplicaId id);

// Returns one line that tells the operator how to stop replicas that cannot be signaled from here.
std::string describe_hidden(const std::set<ReplicaId>& ids);

// Stops the replicas in `only`, or else all. It kills a replica that has not stopped after `timeout` (default: 10 s).
// Throws UserError if a `start` of this cluster still runs after `timeout` (default: 30 s).
StoppedReplicas stop_replicas(const ClusterDir& cluster, const std::set<ReplicaId>& only,
                              std::optional<std::chrono::milliseconds> timeout);

}  // namespace breakwater
