// Finds the stores in a cluster directory, and how far each has come. No store may be open in this process.
#pragma once

#include "sdk/config/cluster_dir.hpp"
#include "store/store.hpp"

namespace breakwater {

// The id in the store of every gateway and feed.
ReplicaId follower_id();

// Returns the directories in followers/ that have a store, in order.
std::vector<std::filesystem::path> follower_dirs(const ClusterDir& cluster);

// Returns the last decided slot in the store of `id`. Returns nothing if that is missing, unreadable or of another
// group.
std::optional<SequenceNumber> last_slot_in(const ClusterDir& cluster, ReplicaId id, const std::filesystem::path& store);

// Returns whose store this is. Returns nothing if it is missing, unclaimed or unreadable.
std::optional<StoreIdentity> identity_in(const std::filesystem::path& store);

// Call this if last_slot_in() returns nothing. False if the store is missing, unclaimed or of another group.
bool is_unreadable_copy(const ClusterDir& cluster, ReplicaId id, const std::filesystem::path& store);

// Whether the store of this replica is here, and has more than so many transactions.
bool has_written_since(const ClusterDir& cluster, ReplicaId id, std::uint64_t transactions);

}  // namespace breakwater
