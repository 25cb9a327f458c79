#include "admin/stores/local_stores.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "admin/stores/store_files.hpp"
#include "audit/store_report.hpp"
#include "node/replica_process.hpp"
#include "store/wal/store_guard.hpp"

namespace breakwater {

namespace {

std::unique_ptr<StoreFile> open_if_readable(const ClusterDir& cluster, ReplicaId id,
                                            const std::filesystem::path& store) try {
  return std::filesystem::exists(store / kDataFile) && try_reading(store) ? StoreFile::open(cluster, id, store)
                                                                          : nullptr;
} catch (const std::runtime_error&) {
  return nullptr;
}

}  // namespace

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

ReplicaId follower_id() { return ReplicaId(kUnnamedLearner); }

std::vector<std::filesystem::path> follower_dirs(const ClusterDir& cluster) {
  std::vector<std::filesystem::path> dirs;
  std::error_code is_missing;
  for (const auto& entry : std::filesystem::directory_iterator(cluster.dir / "followers", is_missing)) {
    if (std::filesystem::exists(entry.path() / "store", is_missing)) dirs.push_back(entry.path());
  }
  std::ranges::sort(dirs);
  return dirs;
}

std::optional<SequenceNumber> last_slot_in(const ClusterDir& cluster, ReplicaId id,
                                           const std::filesystem::path& store) {
  const auto file = open_if_readable(cluster, id, store);
  if (file == nullptr) return std::nullopt;
  const auto end = audit::end_of(file->store(), {cluster.config.chain(), {}});
  return end ? std::optional(end->decided) : std::nullopt;
}

std::optional<StoreIdentity> identity_in(const std::filesystem::path& store) {
  std::error_code is_missing;
  if (!std::filesystem::exists(store / kDataFile, is_missing) || !try_reading(store)) return std::nullopt;
  const auto disk = WalDisk::open(store, OpenMode::read_only);
  if (!disk) return std::nullopt;
  const auto opened = Store::open_any(**disk);
  return opened ? std::optional(opened->identity()) : std::nullopt;
}

bool is_unreadable_copy(const ClusterDir& cluster, ReplicaId id, const std::filesystem::path& store) try {
  return std::filesystem::exists(store / kDataFile) &&
         (!try_reading(store) || StoreFile::open(cluster, id, store) != nullptr);
} catch (const std::runtime_error&) {
  const std::optional<StoreIdentity> identity = identity_in(store);
  return !identity || identity->cluster == cluster.config.cluster;
}

bool has_written_since(const ClusterDir& cluster, ReplicaId id, std::uint64_t transactions) {
  const auto file = open_if_readable(cluster, id, cluster.replica_dir(id) / "store");
  return file != nullptr && file->store().head().transactions > transactions;
}

}  // namespace breakwater
