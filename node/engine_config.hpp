// Derives an engine's configuration from the cluster's. Milliseconds become ticks here, rounded up.
#pragma once

#include "node/cluster_config.hpp"
#include "pbft/config.hpp"
#include "raft/config.hpp"
#include "store/store.hpp"

namespace breakwater {

pbft::Config pbft_config(const ClusterConfig& cluster, ReplicaId self);
// The caller guarantees that `cluster` is the parsed configuration of a Raft group.
raft::Config raft_config(const ClusterConfig& cluster, ReplicaId self);

// The identity includes the rules for checking and executing the store's slots.
StoreIdentity store_identity(const ClusterConfig& cluster, ReplicaId self);
// Returns a fingerprint of the rules. Replicas compare it to detect that their rules differ.
std::uint32_t mark_of(const Rules& rules);

}  // namespace breakwater
