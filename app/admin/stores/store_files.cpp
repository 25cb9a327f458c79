#include "app/admin/stores/store_files.hpp"

#include <fmt/format.h>

#include "app/admin/ownership.hpp"
#include "app/node/host/store_identity.hpp"
#include "breakwater/server.hpp"
#include "store/layout.hpp"

namespace breakwater {

std::unique_ptr<StoreFile> StoreFile::open(const ClusterDir& cluster, ReplicaId id) {
  return open(cluster, id, cluster.replica_dir(id) / "store");
}

std::unique_ptr<StoreFile> StoreFile::open(const ClusterDir& cluster, ReplicaId id,
                                           const std::filesystem::path& directory) {
  if (!std::filesystem::exists(directory / kDataFile)) return nullptr;
  const bool had_lock_file = std::filesystem::exists(std::filesystem::symlink_status(directory / kLockFile));
  auto disk = WalDisk::open(directory, OpenMode::read_only);
  // LMDB creates a missing lock file, which then belongs to the user of this process.
  if (!had_lock_file) static_cast<void>(chown_like(directory, directory / kLockFile));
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
  std::unique_ptr<StoreFile> file(new StoreFile);
  file->disk_ = std::move(*disk);
  file->store_ = *store;
  return file;
}

audit::AuditedGroup audit_group(Chain chain, const Clients& clients, const Program& program) {
  const Configuration& latest = chain.latest().configuration;
  if (latest.protocol_version > program.latest_protocol) {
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
