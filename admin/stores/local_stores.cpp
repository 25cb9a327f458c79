#include "admin/stores/local_stores.hpp"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "admin/stores/store_files.hpp"
#include "audit/store_report.hpp"
#include "node/old_copy.hpp"
#include "node/replica_process.hpp"
#include "replica/repair/store_guard.hpp"
#include "store/files/bad_sectors.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/durable_tree.hpp"
#include "store/files/new_files.hpp"
#include "store/files/system_errors.hpp"

namespace breakwater {

namespace {

std::unique_ptr<StoreFile> open_if_readable(const ClusterDir& cluster, ReplicaId id,
                                            const std::filesystem::path& store) try {
  return std::filesystem::exists(store / kDataFile) && try_reading(store) ? StoreFile::open(cluster, id, store)
                                                                          : nullptr;
} catch (const std::runtime_error&) {
  return nullptr;
}

constexpr int kCopyAttempts = 6;

bool is_plain_file(const std::filesystem::path& file) {
  return std::filesystem::is_regular_file(std::filesystem::symlink_status(file));
}

// What the running replica did to its store while it was being copied.
enum class Meanwhile { nothing, flushed, reused_pages };

// Copies a store whose replica may run. Takes LMDB's snapshot right after reading the write-ahead log, because the two
// do not match if the replica flushes in between.
Meanwhile copy_live_files(const std::filesystem::path& from, const std::filesystem::path& to) {
  const auto disk = or_throw(LmdbDisk::open(from, OpenMode::read_only));
  const auto manifest = [&] { return disk->get(Table::meta, as_bytes(kWalManifestKey)).value_or(std::nullopt); };
  const auto failure = [](const std::filesystem::path& store, int error) {
    return UserError(fmt::format("{}: cannot copy the write-ahead log: {}; {}", store.string(), std::strerror(error),
                                 fix_for_errno(error)));
  };
  Bytes content(WalFile::kFileBytes);
  const std::optional<Bytes> before = manifest();
  const FileDescriptor log(::open((from / kWalFile).c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  if (!log.is_open() && errno != ENOENT) throw failure(from, errno);
  const auto read = log.is_open() ? read_sectors(log.get(), content, 0) : SectorRead();
  if (!read) throw failure(from, read.error());
  if (!or_throw(disk->copy_to(to))) return Meanwhile::reused_pages;
  if (read->bytes > 0) {
    // Sync the log first: a copy of a vote that a power loss later undoes could convict an honest replica.
    if (::fdatasync(log.get()) != 0 && errno == EIO) throw failure(from, errno);
    const auto written = write_durably(to / kWalFile, ByteView(content).first(read->bytes));
    if (!written) throw failure(to, written.error());
  }
  return manifest() != before ? Meanwhile::flushed : Meanwhile::nothing;
}

// Creates the directory for a copy. Returns false if there is no store to copy.
bool prepare_copy(const std::filesystem::path& from, const std::filesystem::path& to) {
  if (!is_plain_file(from / kDataFile)) return false;
  create_directories_durably(to);
  mark_old_copy(to);
  return true;
}

void copy_former_store(const std::filesystem::path& from, const std::filesystem::path& to) {
  if (!prepare_copy(from, to)) return;
  for (const char* const file : kStoreFiles) {
    if (!is_plain_file(from / file)) continue;
    const FileDescriptor in(::open((from / file).c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    const FileDescriptor out = create_file(to / file, O_WRONLY | O_EXCL);
    const auto copied =
        in.is_open() && out.is_open() ? copy_sectors(in.get(), out.get(), 0, SIZE_MAX) : std::unexpected(errno);
    if (!copied)
      throw std::filesystem::filesystem_error("cannot copy", from / file, to / file,
                                              {copied.error(), std::generic_category()});
  }
  sync_tree(to);
}

// Copies a store, and tries again if it changed meanwhile. Damage is copied too, so that the audit sees it.
void copy_live_store(const std::filesystem::path& from, const std::filesystem::path& to) {
  if (!prepare_copy(from, to)) return;
  for (int attempt = 1; attempt <= kCopyAttempts; ++attempt) {
    for (const char* const file : kStoreFiles) std::filesystem::remove(to / file);
    const Meanwhile meanwhile = copy_live_files(from, to);
    const std::optional<std::string> fault =
        meanwhile == Meanwhile::reused_pages ? "its pages were reused" : or_throw(inspect_store(to)).check.fault;
    if (!fault) return;
    if (meanwhile != Meanwhile::nothing && attempt == kCopyAttempts) {
      throw UserError(fmt::format("{} kept changing, and gave no intact copy: {}; try again, or stop its replica first",
                                  from.string(), *fault));
    }
  }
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

void copy_stores(const ClusterDir& cluster, ReplicaId id, const std::filesystem::path& to) {
  const ClusterDir copy{to, cluster.config};
  const std::filesystem::path from = cluster.replica_dir(id), target = copy.replica_dir(id);
  const FormerStores former = former_stores(from);
  if (!former.incomplete.empty()) throw UserError(former.incomplete);
  if (!cluster.has_store(id) && former.found.empty())
    throw UserError(fmt::format("replica {} has no store in {}; run this on its host", id.value, from.string()));
  if (std::filesystem::exists(target))
    throw UserError(fmt::format("{} exists; remove it, or name another directory", target.string()));
  if (std::filesystem::exists(copy.cluster_file())) open_cluster(to, cluster.id());  // throws if it is another group's
  create_directories_durably(target);
  try {
    std::filesystem::permissions(target, std::filesystem::perms::owner_all);  // a store holds all bookings
    copy_live_store(from / "store", target / "store");
    for (const std::filesystem::path& store : former.found) copy_former_store(store, target / store.filename());
    copy_durably(cluster.cluster_file(), copy.cluster_file());
  } catch (const std::runtime_error&) {   // UserError or filesystem_error
    std::filesystem::remove_all(target);  // an audit would call half a copy damaged
    throw;
  }
}

}  // namespace breakwater
