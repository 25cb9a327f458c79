// Prepares a replica's directory, keys and store for joining a later configuration. All functions throw UserError.
#pragma once

#include "admin/files.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

// Returns keys that no configuration has used. Reuses the directory's spare keys (files key.next-*), or makes new ones.
PublicKeys next_keys_in(const ClusterDir& cluster, const std::filesystem::path& directory);
// Makes new spare keys, even if the directory has unused ones.
PublicKeys new_keys_in(const ClusterDir& cluster, const std::filesystem::path& directory);

// Like next_keys_in(), for a replica that has no current keys. If it has no store either, it gets an empty store and
// new keys, because a key may vote only from the store that was made with it.
PublicKeys newcomer_keys(const ClusterDir& cluster, ReplicaId id);

// Throws if the replica's directory holds a member that must not lose its keys and its store by a slip:
// - one that runs, unless it is quarantined or in `faulty`. To stop it first is the operator's consent.
// - a stopped one that could start, if without it too few members could ever vote again to change the group.
// `faulty` has the members that the group has shown to lie or to take no part.
void expect_no_sound_member(const ClusterDir& cluster, ReplicaId id, const std::set<ReplicaId>& faulty);

// Stops the replica, erases its keys and puts its store aside, unless expect_no_sound_member() throws. It tells
// `progress` where the store has gone.
void clear_data_dir(const ClusterDir& cluster, ReplicaId id, std::ostream& progress,
                    const std::set<ReplicaId>& faulty = {});

// A store is blank if it was made with a key, and no replica has run on it.
bool has_blank_store(const ClusterDir& cluster, ReplicaId id);
void expect_blank_store(const ClusterDir& cluster, ReplicaId id);

// Runs on the replica's host: makes the keys for its request to join. An empty `address` keeps the present HOST:PORT.
Member prepare_request(const ClusterDir& cluster, ReplicaId id, const std::string& address, bool is_lost,
                       std::ostream& progress);

// Like prepare_request(), for a group that does not exist yet; `dir` will be the cluster directory. It keeps the keys
// of an earlier call. A root process continues as the owner of `dir`.
Member prepare_founding_request(const std::filesystem::path& dir, ReplicaId id, const std::string& address);

// Keeps other commands from changing this cluster's keys while it exists. A root process continues as the cluster's
// owner. Throws GroupCommandError if another command has the lock.
class ClusterLock {
 public:
  explicit ClusterLock(const std::filesystem::path& dir);

 private:
  std::optional<FileLock> lock_;
};

}  // namespace breakwater
