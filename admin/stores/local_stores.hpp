// Finds the stores in a cluster directory, including former ones and those of gateways, and the last slot of each. It
// also copies a replica's stores, so that one machine can audit a group that runs on several hosts.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "sdk/config/cluster_dir.hpp"
#include "store/store.hpp"

namespace breakwater {

// The stores that `group change --replace` has put aside. They stay next to the current store, and an audit reads them:
// they may hold the only record of a decision that contradicts the other replicas.
struct FormerStores {
  std::vector<std::filesystem::path> found;  // at most kLimit, those with the highest numbers
  std::string incomplete;                    // why the list may be incomplete; empty if it is complete
  static constexpr std::size_t kLimit = 64;
};
FormerStores former_stores(const std::filesystem::path& replica_directory);

// Returns an unused path for putting aside the replica's store: store.former, store.former-1 and so on.
std::filesystem::path path_for_former_store(const std::filesystem::path& replica_directory);

// The replica id that every gateway and feed writes into its store's identity.
ReplicaId follower_id();

// Returns the directories in followers/ that have a store, in order.
std::vector<std::filesystem::path> follower_dirs(const ClusterDir& cluster);

// The functions below open a store, so no other store may be open in this process.

// Returns the last decided slot in the store of `id`, or nothing if that is missing, unreadable or of another group.
std::optional<SequenceNumber> last_slot_in(const ClusterDir& cluster, ReplicaId id, const std::filesystem::path& store);

// Returns the group and replica that the store belongs to. Returns nothing if it is missing, unused or unreadable.
std::optional<StoreIdentity> identity_in(const std::filesystem::path& store);

// Whether a store for which last_slot_in() returned nothing is damaged, rather than missing, unused or another group's.
bool is_unreadable_copy(const ClusterDir& cluster, ReplicaId id, const std::filesystem::path& store);

// Whether this replica's store is on this machine, and has committed more than `transactions` transactions.
bool has_written_since(const ClusterDir& cluster, ReplicaId id, std::uint64_t transactions);

// Writes the replica's store and its former stores to `to`/replica-N, and cluster.toml to `to`. So `to` becomes a
// cluster directory without keys. The replica may run: the copy shows the state after one of its transactions. The
// copy is marked, so that no replica starts on it. Throws UserError, also if `to`/replica-N exists.
void copy_stores(const ClusterDir& cluster, ReplicaId id, const std::filesystem::path& to);

}  // namespace breakwater
