// A replica's former stores. They stay next to the current store, and an audit reads them: they may hold the only
// record of a decision that contradicts the other replicas.
#pragma once

#include <filesystem>
#include <vector>

#include "core/ids.hpp"

namespace breakwater {

struct FormerDirectory {
  std::filesystem::path path;
  // Identifies the store's history by the checkpoint from which the group was later restored. 0 is the current history.
  SequenceNumber abandoned_at;
};
struct FormerStores {
  std::vector<FormerDirectory> found;  // the latest kLimit by name
  std::string incomplete;              // why the list may be incomplete; empty if it is complete
  static constexpr std::size_t kLimit = 64;
};
FormerStores former_stores(const std::filesystem::path& replica_directory);

// `path`, or the first of path-1, path-2, ... that is free.
std::filesystem::path unused(const std::filesystem::path& path);

// Returns an unused path for putting aside the replica's store.
std::filesystem::path path_for_former_store(const std::filesystem::path& replica_directory);

// The same for a store whose history ends because the group is restored from this checkpoint.
std::filesystem::path path_for_given_up_store(const std::filesystem::path& replica_directory,
                                              SequenceNumber checkpoint);

// Call this when the group is restored from this checkpoint. The group then decides the next slots again, differently,
// which would look like a lie next to the old stores. So an audit compares the old stores only with each other.
void give_up_former_stores(const std::filesystem::path& replica_directory, SequenceNumber checkpoint);

}  // namespace breakwater
