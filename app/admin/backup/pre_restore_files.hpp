// The copies of cluster.toml that operators keep when they sign a restore: cluster.toml.given-up-at-N, -N-1 and so on.
#pragma once

#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// Those of this group that can be read, for a restore from `checkpoint`; the latest comes last.
std::vector<ClusterConfig> pre_restore_files(const ClusterDir& cluster, SequenceNumber checkpoint);
// Copies the cluster's file, unless the latest copy is the same. Throws.
void save_pre_restore_file(const ClusterDir& cluster, SequenceNumber checkpoint);

}  // namespace breakwater
