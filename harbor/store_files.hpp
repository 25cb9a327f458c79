// The stores of a harbor, opened to be read, whether their replicas run or not.
#pragma once

#include "harbor/harbor.hpp"
#include "pbft/config.hpp"
#include "store/lmdb_disk.hpp"
#include "store/store.hpp"

namespace breakwater {

// By this process, as things are: permissions, descriptors, memory.
struct UnreadableStore : UserError {
  using UserError::UserError;
};

// A store of this group that names other rules than cluster.toml.
struct OtherRules : UserError {
  using UserError::UserError;
};

// Not movable: the store refers to the disk.
class StoreFile {
 public:
  // Null when replica `id` has no store on this machine, or an unclaimed one. Throws UnreadableStore, OtherRules, and
  // UserError for one that is not its own.
  static std::unique_ptr<StoreFile> open(const Harbor& harbor, ReplicaId id);
  // The same of one that lies in `directory`, such as the store of an earlier incarnation.
  static std::unique_ptr<StoreFile> open(const Harbor& harbor, ReplicaId id, const std::filesystem::path& directory);
  const Store& store() const { return *store_; }

 private:
  StoreFile() = default;
  std::unique_ptr<LmdbDisk> disk_;
  std::optional<Store> store_;
};

// What of the protocol's configuration judges certificates and evidence; without a `self`.
pbft::Config judging_config(const ClusterConfig& config, const Roster& roster);

}  // namespace breakwater
