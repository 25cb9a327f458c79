// The part of cluster.toml that must be the same on all hosts, in the forms that stores, peers and `doctor` compare.
#pragma once

#include "sdk/config/cluster_config.hpp"
#include "store/store.hpp"

namespace breakwater {

// What a store records of its group, so that it is never opened with another group's cluster.toml. It includes the
// group's first settings. Later settings are in the chain of configurations.
StoreIdentity store_identity(const ClusterConfig& cluster, ReplicaId self);
// A checksum of store_identity()'s settings and cluster.switches(). Replicas ignore peers whose checksum differs.
std::uint32_t checksum_for_peers(const ClusterConfig& cluster);

// Returns the values that replicas report and `doctor` compares, by name. It leaves out the log's settings, and the
// changes of clients since `init`: a file may lack those without harm. `present` is the latest configuration, which may
// be newer than `file`.
std::map<std::string, std::string> shared_settings(const ClusterConfig& file, const Configuration& present);

}  // namespace breakwater
