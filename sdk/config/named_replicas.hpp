// Names replicas in messages. A bare "0" would read as "none".
#pragma once

#include "replica/reconfig/configuration.hpp"

namespace breakwater {

// Returns "replica 0" or "replicas 0, 1". The caller guarantees at least one id.
inline std::string named_replicas(const std::set<ReplicaId>& ids) {
  return (ids.size() == 1 ? "replica " : "replicas ") + listed(ids);
}

}  // namespace breakwater
