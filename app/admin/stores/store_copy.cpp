#include "app/admin/stores/store_copy.hpp"

#include <fcntl.h>
#include <fmt/format.h>

#include "app/admin/stores/former_stores.hpp"
#include "app/node/old_copy.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/system_errors.hpp"
#include "store/wal/store_guard.hpp"

namespace breakwater {

namespace {

constexpr int kCopyAttempts = 6;

bool is_plain_file(const std::filesystem::path& file) {
  return std::filesystem::is_regular_file(std::filesystem::symlink_status(file));
}

// Copies a store whose replica may run. LMDB's snapshot begins directly after the log is in memory, because the two
// do not match if the replica flushes in between. Returns whether it has flushed at all during the copy.
bool copy_live_files(const std::filesystem::path& from, const std::filesystem::path& to) {
  const auto disk = or_throw(LmdbDisk::open(from, OpenMode::read_only));
  const auto manifest = [&] { return disk->get(Table::meta, as_bytes(kWalManifestKey)).value_or(std::nullopt); };
  const auto failure = [](const std::filesystem::path& store, int error) {
    return UserError(fmt::format("{}: cannot copy the write-ahead log: {}; {}", store.string(), std::strerror(error),
                                 fix_for_errno(error)));
  };
  Bytes content(WalFile::kFileBytes);
  const std::optional<Bytes> before = manifest();
  const FileDescriptor log(::open((from / kWalFile).c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  const ssize_t bytes = log.is_open() ? ::read(log.get(), content.data(), content.size()) : -1;
  if (bytes < 0 && errno != ENOENT) throw failure(from, errno);
  or_throw(disk->copy_to(to));
  if (bytes > 0) {
    // The copy must hold no vote that a power loss could still take back, or it might convict an honest replica.
    if (::fdatasync(log.get()) != 0 && errno == EIO) throw failure(from, errno);
    const auto written = write_durably(to / kWalFile, ByteView(content).first(static_cast<std::size_t>(bytes)));
    if (!written) throw failure(to, written.error());
  }
  return manifest() != before;
}

// Creates the directory for a copy. Returns false if there is no store to copy.
bool prepare_copy(const std::filesystem::path& from, const std::filesystem::path& to) {
  if (!is_plain_file(from / kDataFile)) return false;
  std::filesystem::create_directory(to);
  mark_old_copy(to);
  return true;
}

void copy_former_store(const std::filesystem::path& from, const std::filesystem::path& to) {
  if (!prepare_copy(from, to)) return;
  for (const char* const file : kStoreFiles) {
    if (is_plain_file(from / file)) std::filesystem::copy_file(from / file, to / file);
  }
}

// Damage is copied too, so that the audit sees it.
void copy_live_store(const std::filesystem::path& from, const std::filesystem::path& to) {
  if (!prepare_copy(from, to)) return;
  for (int attempt = 1; attempt <= kCopyAttempts; ++attempt) {
    for (const char* const file : kStoreFiles) std::filesystem::remove(to / file);
    const bool has_flushed = copy_live_files(from, to);
    const auto copy = or_throw(check_in_child(to));
    if (!copy.check.fault) return;
    if (has_flushed && attempt == kCopyAttempts) {
      throw UserError(fmt::format("{} kept changing, and gave no sound copy: {}; try again, or stop its replica first",
                                  from.string(), *copy.check.fault));
    }
  }
}

}  // namespace

void copy_stores(const ClusterDir& cluster, ReplicaId id, const std::filesystem::path& to) {
  const ClusterDir copy{to, cluster.config};
  const std::filesystem::path from = cluster.replica_dir(id), target = copy.replica_dir(id);
  const FormerStores former = former_stores(from);
  if (!former.incomplete.empty()) throw UserError(former.incomplete);
  if (!cluster.has_store(id) && former.found.empty())
    throw UserError(fmt::format("replica {} has no store in {}; run this on its host", id.value, from.string()));
  if (std::filesystem::exists(target))
    throw UserError(fmt::format("{} exists; remove it, or name another directory", target.string()));
  if (std::filesystem::exists(copy.cluster_file())) open_cluster(to, cluster.id());  // it must not be another group's
  std::filesystem::create_directories(target);
  try {
    std::filesystem::permissions(target, std::filesystem::perms::owner_all);  // a store holds all bookings
    copy_live_store(from / "store", target / "store");
    for (const std::filesystem::path& store : former.found) copy_former_store(store, target / store.filename());
    std::filesystem::copy_file(cluster.cluster_file(), copy.cluster_file(),
                               std::filesystem::copy_options::skip_existing);
  } catch (const std::runtime_error&) {   // UserError, or a file
    std::filesystem::remove_all(target);  // an audit would call half a copy damaged
    throw;
  }
}

}  // namespace breakwater
