// What cluster.toml said before the group began anew from a checkpoint. The keys of that time judge its stores.
#pragma once

#include "harbor/harbor.hpp"

namespace breakwater {

struct FormerConfig {
  std::filesystem::path file;
  SequenceNumber given_up_at;  // the checkpoint
  ClusterConfig config;

  // Was this incarnation of the replica there?
  bool knows(ReplicaId id, Incarnation incarnation) const {
    const auto replica = config.replicas.find(id);
    return replica != config.replicas.end() && replica->second.incarnation >= incarnation;
  }
};

// Those that can be read; of one checkpoint the earliest first.
std::vector<FormerConfig> former_configs(const Harbor& harbor);

// Before this replica begins anew from the checkpoint. Once for the whole group: where another one has begun already,
// the file is there. Throws UserError.
void keep_former_config(const Harbor& harbor, ReplicaId id, SequenceNumber checkpoint);

}  // namespace breakwater
