#include "app/admin/stores/offline_store.hpp"

#include "app/node/os/process_table.hpp"
#include "store/lmdb/store_guard.hpp"

namespace breakwater {

ReplicaId known_replica(const ClusterDir& cluster, std::uint32_t id) {
  const std::set<ReplicaId> ids = cluster.data_dir_ids();
  if (ids.contains(ReplicaId(id))) return ReplicaId(id);
  std::string list;
  for (const ReplicaId known : ids) list += (list.empty() ? "" : ", ") + std::to_string(known.value);
  if (ids.rbegin()->value + 1 == ids.size()) list = "0 to " + std::to_string(ids.size() - 1);
  throw UserError("--replica " + std::to_string(id) + ": this cluster has replicas " + list);
}

void expect_stopped(const ClusterDir& cluster, ReplicaId id) {
  if (running_replica(cluster.dir, id.value)) {
    throw UserError("replica " + std::to_string(id.value) + " runs; stop it first, because it changes its store");
  }
}

ReplicaId stopped_replica(const ClusterDir& cluster, std::uint32_t id) {
  const ReplicaId known = known_replica(cluster, id);
  expect_stopped(cluster, known);
  return known;
}

FileCheck check_offline(const ClusterDir& cluster, ReplicaId id) {
  const auto verdict = check_in_child(cluster.replica_dir(id) / "store", [] { return false; });
  if (!verdict) throw UserError(verdict.error().message);
  if (!verdict->exists || (verdict->check.content.empty && verdict->check.sound())) {
    throw UserError("replica " + std::to_string(id.value) + " has no store in " + cluster.replica_dir(id).string() +
                    "; start it first, or run this on its host");
  }
  return verdict->check;
}

}  // namespace breakwater
