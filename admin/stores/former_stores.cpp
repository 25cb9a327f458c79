#include "admin/stores/former_stores.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

namespace breakwater {

FormerStores former_stores(const std::filesystem::path& replica_directory) {
  std::error_code error;
  FormerStores stores;
  std::vector<std::filesystem::path>& found = stores.found;
  for (const auto& entry : std::filesystem::directory_iterator(replica_directory, error)) {
    if (entry.path().filename().string().starts_with("store.former")) found.push_back(entry.path());
  }
  if (error && error != std::errc::no_such_file_or_directory) {
    stores.incomplete =
        fmt::format("{} cannot be read: {}; run this as its owner", replica_directory.string(), error.message());
  }
  if (found.size() > FormerStores::kLimit) {
    stores.incomplete =
        fmt::format("{} has {} former stores, and {} of them were read; move away those that are not real stores",
                    replica_directory.string(), found.size(), FormerStores::kLimit);
    const auto number = [](const auto& path) { return std::pair(path.string().size(), path.string()); };
    std::ranges::sort(found, std::greater(), number);
    found.resize(FormerStores::kLimit);
  }
  return stores;
}

std::filesystem::path path_for_former_store(const std::filesystem::path& replica_directory) {
  std::filesystem::path path = replica_directory / "store.former";
  for (int i = 1; std::filesystem::exists(path); ++i) path = replica_directory / fmt::format("store.former-{}", i);
  return path;
}

}  // namespace breakwater
