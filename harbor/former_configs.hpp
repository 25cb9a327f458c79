// Copies of cluster.toml from before a restore from a checkpoint. Their keys verify the stores of that time.
#pragma once

#include "harbor/harbor.hpp"

namespace breakwater {

struct FormerConfig {
  std::filesystem::path file;
  SequenceNumber given_up_at;  // the checkpoint
  ClusterConfig config;

  // True if this configuration includes that incarnation of the replica.
  bool knows(ReplicaId id, Incarnation incarnation) const {
    const auto replica = config.replicas.find(id);
    return replica != config.replicas.end() && replica->second.incarnation >= incarnation;
  }
};

// Returns the readable copies. Copies for the same checkpoint are listed oldest first.
std::vector<FormerConfig> former_configs(const Harbor& harbor);

// Saves a copy before this replica is restored from the checkpoint. The group needs only one copy, so this does nothing
// if another replica's restore has saved it. Returns the copy. Throws UserError.
std::filesystem::path keep_former_config(const Harbor& harbor, ReplicaId id, SequenceNumber checkpoint);

}  // namespace breakwater
