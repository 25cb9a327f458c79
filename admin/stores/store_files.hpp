// Checks the stores of a cluster, and opens them for reading, whether their replicas run or not.
#pragma once

#include "audit/audited_group.hpp"
#include "node/program.hpp"
#include "replica/repair/inspection.hpp"
#include "sdk/config/cluster_dir.hpp"
#include "store/lmdb/lmdb_files.hpp"
#include "store/store.hpp"
#include "store/wal/wal_disk.hpp"

namespace breakwater {

// Throws UserError for an LMDB library whose files this program cannot read back. Opening a store makes the same check,
// but by then a command may have made or erased keys.
inline void expect_supported_lmdb() {
  if (const auto error = lmdb_version_error()) throw UserError(error->message);
}

// Protects a command from crashing while it reads a store that another process may change.
// Forks, and returns only in the child, which may then read the store. The parent exits as the child does, but throws
// UserError if the child crashed. Call it before any output, or that would be printed twice.
void continue_in_child_process();

// Throws UserError for a replica that is not one of ClusterDir::data_dir_ids().
ReplicaId known_replica(const ClusterDir& cluster, std::uint32_t id);
// Throws UserError if the replica runs.
void expect_stopped(const ClusterDir& cluster, ReplicaId id);
// Throws UserError for a replica that the cluster does not have, or that runs.
ReplicaId stopped_replica(const ClusterDir& cluster, std::uint32_t id);

// Checks the store's pages and values (replica/repair/inspection.hpp). Throws UserError if there is no store.
Inspection check_offline(const ClusterDir& cluster, ReplicaId id);

// Whether a stopped replica would refuse its store: an old copy, or one with damage that its start cannot repair.
// False if the store cannot be checked.
bool is_refused_at_start(const ClusterDir& cluster, ReplicaId id);

// This process lacks the permissions, descriptors or memory to read the store.
struct UnreadableStore : UserError {
  using UserError::UserError;
};

// The store belongs to this group, but its settings or its service differ from cluster.toml.
struct SettingsMismatch : UserError {
  using UserError::UserError;
};

// A replica's store, opened for reading, together with the disk object that it needs.
class StoreFile {
 public:
  // Returns null if replica `id` has no store on this machine, or one that was never used. Throws UnreadableStore or
  // SettingsMismatch, or UserError if the store does not belong to that replica.
  static std::unique_ptr<StoreFile> open(const ClusterDir& cluster, ReplicaId id);
  // The same for a store in `directory`, such as a former store.
  static std::unique_ptr<StoreFile> open(const ClusterDir& cluster, ReplicaId id,
                                         const std::filesystem::path& directory);
  Store& store() { return store_; }

 private:
  StoreFile(std::unique_ptr<WalDisk> disk, Store store) : disk_(std::move(disk)), store_(std::move(store)) {}
  std::unique_ptr<WalDisk> disk_;
  Store store_;
};

// Returns the group to audit, with `program` to replay its slots. Throws UserError if the program is too old for that.
audit::AuditedGroup audit_group(Chain chain, const Clients& clients, const Program& program);

// Returns the group against which to audit `store`, including later configurations that only the store knows.
audit::AuditedGroup audit_group(const ClusterConfig& config, const Store& store,
                                const Program& program = this_program());

}  // namespace breakwater
