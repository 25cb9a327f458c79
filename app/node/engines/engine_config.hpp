// Derives an engine's settings from the group's configuration. Milliseconds become ticks here, rounded up.
#pragma once

#include "pbft/config.hpp"
#include "raft/config.hpp"
#include "sdk/config/cluster_config.hpp"
#include "store/store.hpp"

namespace breakwater {

// The caller guarantees that the configuration has this engine. `group` is the group's id.
pbft::Config pbft_config(const Digest& group, const ChainEntry& chain_entry, ReplicaId self);
raft::Config raft_config(const ChainEntry& chain_entry, ReplicaId self);

// The identity includes the rules that the group began with. The chain names all later ones.
StoreIdentity store_identity(const ClusterConfig& cluster, ReplicaId self);
// Returns a fingerprint of the rules. Replicas compare it to detect that their rules differ.
std::uint32_t rules_fingerprint(const Rules& rules);

}  // namespace breakwater
