// The identity that a store records of its group, so that it is never opened with another group's cluster.toml.
#pragma once

#include "sdk/config/cluster_config.hpp"
#include "store/store.hpp"

namespace breakwater {

// The identity includes the group's first settings. Later settings are in the chain of configurations.
StoreIdentity store_identity(const ClusterConfig& cluster, ReplicaId self);
// Returns a checksum of those settings, and of the group's switches. Replicas whose checksums differ do not hear each
// other.
std::uint32_t checksum_for_peers(const ClusterConfig& cluster);

}  // namespace breakwater
