// Copies a replica's stores, so that one machine can audit a group that runs on several hosts.
#pragma once

#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// Writes the replica's store and its former stores to `to`/replica-N, and cluster.toml to `to`. So `to` becomes a
// cluster directory without keys. The replica may run: the copy shows the state after one of its transactions. The
// copy is marked, so that no replica starts on it. Throws UserError, also if `to`/replica-N exists.
void copy_stores(const ClusterDir& cluster, ReplicaId id, const std::filesystem::path& to);

}  // namespace breakwater
