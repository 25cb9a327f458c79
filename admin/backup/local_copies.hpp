// Finds the stores in a cluster directory, and the last slot of each. No store may be open in this process.
#pragma once

#include "sdk/config/cluster_dir.hpp"
#include "store/store.hpp"

namespace breakwater {

// The replica id that every gateway and feed writes into its store's identity.
ReplicaId follower_id();

// Returns the directories in followers/ that have a store, in order.
std::vector<std::filesystem::path> follower_dirs(const ClusterDir& cluster);

// Returns the last decided slot in the store of `id`, or nothing if that is missing, unreadable or of another group.
std::optional<SequenceNumber> last_slot_in(const ClusterDir& cluster, ReplicaId id, const std::filesystem::path& store);

// Returns whose store this is. Returns nothing if it is missing, unclaimed or unreadable.
std::optional<StoreIdentity> identity_in(const std::filesystem::path& store);

// Whether a store for which last_slot_in() returned nothing is damaged, and not missing, unclaimed or another group's.
bool is_unreadable_copy(const ClusterDir& cluster, ReplicaId id, const std::filesystem::path& store);

// Whether this replica's store is on this machine, and has committed more than `transactions` transactions.
bool has_written_since(const ClusterDir& cluster, ReplicaId id, std::uint64_t transactions);

}  // namespace breakwater
