#include "admin/stores/store_files.hpp"

#include <fmt/format.h>

#include "admin/process/process.hpp"
#include "node/host/store_identity.hpp"
#include "store/layout.hpp"
#include "store/wal/store_guard.hpp"

namespace breakwater {

ReplicaId known_replica(const ClusterDir& cluster, std::uint32_t id) {
  const std::set<ReplicaId> ids = cluster.data_dir_ids();
  if (ids.contains(ReplicaId(id))) return ReplicaId(id);
  const std::string list = ids.rbegin()->value + 1 == ids.size() ? fmt::format("0 to {}", ids.size() - 1) : listed(ids);
  throw UserError(fmt::format("--id {}: this cluster has replicas {}", id, list));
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

std::unique_ptr<StoreFile> StoreFile::open(const ClusterDir& cluster, ReplicaId id) {
  return open(cluster, id, cluster.replica_dir(id) / "store");
}

std::unique_ptr<StoreFile> StoreFile::open(const ClusterDir& cluster, ReplicaId id,
                                           const std::filesystem::path& directory) {
  if (!std::filesystem::exists(directory / kDataFile)) return nullptr;
  auto disk = WalDisk::open(directory, OpenMode::read_only);
  if (!disk) throw UnreadableStore(disk.error().message);
  StoreIdentity identity = store_identity(cluster.config, id);
  auto store = Store::open(**disk, identity);
  if (!store) {
    if (const auto any = Store::open_any(**disk)) {
      identity.settings = any->identity().settings;
      identity.service = any->identity().service;
    }
    if (Store::open(**disk, identity)) throw SettingsMismatch(store.error().message);
    throw UserError(store.error().message);
  }
  if (store->is_empty()) return nullptr;
  return std::unique_ptr<StoreFile>(new StoreFile(std::move(*disk), std::move(*store)));
}

audit::AuditedGroup audit_group(Chain chain, const Clients& clients, const Program& program) {
  const Configuration& latest = chain.latest().configuration;
  if (latest.protocol_version > program.latest_protocol_version) {
    throw UserError(fmt::format(
        "configuration {} runs protocol version {}, which this program cannot replay; install the newer program",
        latest.number, latest.protocol_version));
  }
  audit::AuditedGroup group(std::move(chain), clients);
  group.replay_with(program.make_service);
  return group;
}

audit::AuditedGroup audit_group(const ClusterConfig& config, const Store& store, const Program& program) {
  Chain chain = config.chain();
  audit::follow_reconfigurations_in(store, chain);
  return audit_group(std::move(chain), config.clients, program);
}

}  // namespace breakwater
