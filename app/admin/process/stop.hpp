// Stops a harbor's local replicas, however they were started.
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

// Throws UserError if a `start` of this harbor still runs after `timeout`.
StoppedReplicas stop_replicas(const Harbor& harbor, std::chrono::milliseconds timeout);

}  // namespace breakwater
