// What a store remembers of its group, so that it is never opened with another group's cluster.toml.
#pragma once

#include "sdk/config/cluster_config.hpp"
#include "store/store.hpp"

namespace breakwater {

// The identity includes the settings that the group began with. The chain names all later ones.
StoreIdentity store_identity(const ClusterConfig& cluster, ReplicaId self);
// Returns a checksum of the settings. Replicas compare it to detect that their settings differ.
std::uint32_t settings_checksum(const SharedSettings& settings);

}  // namespace breakwater
