// Stops a cluster's local replicas, however they were started.
#pragma once

#include <chrono>
#include <vector>

#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

struct StoppedReplicas {
  std::size_t stopped = 0;
  std::size_t killed = 0;         // those among them that did not stop in time
  std::vector<ReplicaId> hidden;  // they still listen, but have no visible process
};

// Throws UserError if a `start` of this cluster still runs after `timeout`.
StoppedReplicas stop_replicas(const ClusterDir& cluster, std::chrono::milliseconds timeout);

}  // namespace breakwater
