// Checks the store of a stopped replica before anything in it is trusted.
#pragma once

#include <set>

#include "sdk/config/cluster_dir.hpp"
#include "store/lmdb/lmdb_check.hpp"

namespace breakwater {

// Throws UserError for a replica that is not one of ClusterDir::data_dir_ids().
ReplicaId known_replica(const ClusterDir& cluster, std::uint32_t id);
// Throws UserError if the replica runs.
void expect_stopped(const ClusterDir& cluster, ReplicaId id);
// Throws UserError for a replica that the cluster does not have, or that runs.
ReplicaId stopped_replica(const ClusterDir& cluster, std::uint32_t id);

// Checks the store's pages and values (store/wal/store_guard.hpp). Throws UserError if there is no store.
FileCheck check_offline(const ClusterDir& cluster, ReplicaId id);

}  // namespace breakwater
