#include "app/admin/stores/offline_store.hpp"

#include <fmt/format.h>

#include "app/admin/process/process.hpp"
#include "store/wal/store_guard.hpp"

namespace breakwater {

ReplicaId known_replica(const ClusterDir& cluster, std::uint32_t id) {
  const std::set<ReplicaId> ids = cluster.data_dir_ids();
  if (ids.contains(ReplicaId(id))) return ReplicaId(id);
  const std::string list = ids.rbegin()->value + 1 == ids.size() ? fmt::format("0 to {}", ids.size() - 1) : listed(ids);
  throw UserError(fmt::format("--replica {}: this cluster has replicas {}", id, list));
}

void expect_stopped(const ClusterDir& cluster, ReplicaId id) {
  if (is_running(cluster, id)) {
    throw UserError(fmt::format("replica {} runs; stop it first, because it changes its store: {}", id.value,
                                command_for(cluster.dir, fmt::format("stop --id {}", id.value))));
  }
}

ReplicaId stopped_replica(const ClusterDir& cluster, std::uint32_t id) {
  const ReplicaId known = known_replica(cluster, id);
  expect_stopped(cluster, known);
  return known;
}

FileCheck check_offline(const ClusterDir& cluster, ReplicaId id) {
  const auto verdict = or_throw(check_in_child(cluster.replica_dir(id) / "store"));
  if (!verdict.exists || (verdict.check.content.empty && verdict.check.sound())) {
    throw UserError(fmt::format("replica {} has no store in {}; start it first, or run this on its host", id.value,
                                cluster.replica_dir(id).string()));
  }
  return verdict.check;
}

}  // namespace breakwater
