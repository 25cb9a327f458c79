// Opens the stores of a cluster for reading, whether their replicas run or not.
#pragma once

#include "app/node/program.hpp"
#include "sdk/audit/audited_group.hpp"
#include "sdk/config/cluster_dir.hpp"
#include "store/store.hpp"
#include "store/wal/wal_disk.hpp"

namespace breakwater {

// This process lacks the permissions, descriptors or memory to read the store.
struct UnreadableStore : UserError {
  using UserError::UserError;
};

// The store belongs to this group, but its settings or its service differ from cluster.toml.
struct SettingsMismatch : UserError {
  using UserError::UserError;
};

// Not movable: the store refers to the disk.
class StoreFile {
 public:
  // Returns null if replica `id` has no store on this machine, or an unclaimed one. Throws UnreadableStore or
  // SettingsMismatch, or UserError if the store does not belong to that replica.
  static std::unique_ptr<StoreFile> open(const ClusterDir& cluster, ReplicaId id);
  // The same for a store in `directory`, such as a former store.
  static std::unique_ptr<StoreFile> open(const ClusterDir& cluster, ReplicaId id,
                                         const std::filesystem::path& directory);
  const Store& store() const { return *store_; }
  Store& store() { return *store_; }

 private:
  StoreFile() = default;
  std::unique_ptr<WalDisk> disk_;
  std::optional<Store> store_;
};

// Returns a group whose slots `program` replays. Throws UserError if it lacks the group's protocol version.
audit::AuditedGroup audit_group(Chain chain, const Clients& clients, const Program& program);

// Says how to read and audit `store`. The store may know later configurations than `config`.
audit::AuditedGroup audit_group(const ClusterConfig& config, const Store& store,
                                const Program& program = this_program());

}  // namespace breakwater
