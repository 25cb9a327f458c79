#include "app/node/startup/former_stores.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <string>

namespace breakwater {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view kFormer = "store.former", kGivenUp = "store.given-up-at-";

}  // namespace

fs::path unused(const fs::path& path) {
  fs::path free = path;
  for (int i = 1; fs::exists(free); ++i) free = fmt::format("{}-{}", path.string(), i);
  return free;
}

static std::vector<FormerDirectory> all_former_stores(const fs::path& replica_directory, std::error_code& error) {
  std::vector<FormerDirectory> found;
  for (const auto& entry : fs::directory_iterator(replica_directory, error)) {
    const std::string name = entry.path().filename().string();
    if (name.starts_with(kFormer)) found.push_back({entry.path(), SequenceNumber(0)});
    if (!name.starts_with(kGivenUp)) continue;
    const std::uint64_t checkpoint = std::strtoull(name.c_str() + kGivenUp.size(), nullptr, 10);
    if (checkpoint > 0) found.push_back({entry.path(), SequenceNumber(checkpoint)});
  }
  return found;
}

FormerStores former_stores(const fs::path& replica_directory) {
  std::error_code error;
  FormerStores stores{all_former_stores(replica_directory, error), {}};
  std::vector<FormerDirectory>& found = stores.found;
  if (error && error != std::errc::no_such_file_or_directory) {
    stores.incomplete =
        fmt::format("{} cannot be read: {}; run this as its owner", replica_directory.string(), error.message());
  }
  if (found.size() > FormerStores::kLimit) {
    stores.incomplete =
        fmt::format("{} has {} former stores, and {} of them were read; move away those that are not real stores",
                    replica_directory.string(), found.size(), FormerStores::kLimit);
    const auto number = [](const FormerDirectory& d) { return std::pair(d.path.string().size(), d.path.string()); };
    std::ranges::sort(found, std::greater(), number);
    found.resize(FormerStores::kLimit);
  }
  return stores;
}

fs::path path_for_former_store(const fs::path& replica_directory) { return unused(replica_directory / kFormer); }

fs::path path_for_given_up_store(const fs::path& replica_directory, SequenceNumber checkpoint) {
  return unused(replica_directory / fmt::format("{}{}", kGivenUp, checkpoint.value));
}

void give_up_former_stores(const fs::path& replica_directory, SequenceNumber checkpoint) {
  std::error_code unread;
  for (const FormerDirectory& former : all_former_stores(replica_directory, unread)) {
    if (former.abandoned_at > SequenceNumber(0)) continue;
    std::error_code error;  // if the rename fails, audits keep comparing this store with the others
    fs::rename(former.path, path_for_given_up_store(replica_directory, checkpoint), error);
  }
}

}  // namespace breakwater
