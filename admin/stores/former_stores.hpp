// The stores that `group change --replace` has put aside. They stay next to the current store, and an audit reads them:
// they may hold the only record of a decision that contradicts the other replicas.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace breakwater {

struct FormerStores {
  std::vector<std::filesystem::path> found;  // the latest kLimit by name
  std::string incomplete;                    // why the list may be incomplete; empty if it is complete
  static constexpr std::size_t kLimit = 64;
};
FormerStores former_stores(const std::filesystem::path& replica_directory);

// Returns an unused path for putting aside the replica's store: store.former, store.former-1 and so on.
std::filesystem::path path_for_former_store(const std::filesystem::path& replica_directory);

}  // namespace breakwater
