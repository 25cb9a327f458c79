// Stops a cluster's local replicas, however they were started.
#pragma once

#include <chrono>
#include <optional>
#include <set>

#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

struct StoppedReplicas {
  std::set<ReplicaId> stopped;
  std::size_t killed = 0;      // those among them that did not stop in time
  std::set<ReplicaId> hidden;  // they still listen, but have no visible process
};

// Stops the replicas in `only`, or else all. It kills a replica that has not stopped after `timeout` (default: 10 s).
// Throws UserError if a `start` of this cluster still runs after `timeout` (default: 30 s).
StoppedReplicas stop_replicas(const ClusterDir& cluster, const std::set<ReplicaId>& only,
                              std::optional<std::chrono::milliseconds> timeout);

}  // namespace breakwater
