#include "app/admin/stores/store_copy.hpp"

#include <fcntl.h>
#include <fmt/format.h>

#include "app/admin/stores/former_stores.hpp"
#include "app/node/old_copy.hpp"
#include "store/wal/store_guard.hpp"

namespace breakwater {

namespace {

constexpr int kCopyAttempts = 4;

bool is_plain_file(const std::filesystem::path& file) {
  return std::filesystem::is_regular_file(std::filesystem::symlink_status(file));
}

// Nobody writes to a former store. It is copied byte by byte, so that the audit also sees its damage.
void copy_files(const std::filesystem::path& from, const std::filesystem::path& to, bool is_in_use) {
  if (const std::filesystem::path log = from / WalFile::kName; is_plain_file(log)) {
    std::filesystem::copy_file(log, to / WalFile::kName);
    // The copy must hold no vote that a power loss could still take back, or it might convict an honest replica.
    static_cast<void>(::fdatasync(Descriptor(::open(log.c_str(), O_RDONLY | O_CLOEXEC)).get()));
  }
  if (!is_in_use) return static_cast<void>(std::filesystem::copy_file(from / "data.mdb", to / "data.mdb"));
  const auto disk = LmdbDisk::open(from, OpenMode::read_only);
  if (!disk) throw UserError(disk.error().message);
  if (const auto copied = (*disk)->copy_to(to); !copied) throw UserError(copied.error().message);
}

// The two files do not match if their replica has flushed in between. A fault that every attempt shows is real damage.
void copy_one_store(const std::filesystem::path& from, const std::filesystem::path& to, bool is_in_use) {
  if (!is_plain_file(from / "data.mdb")) return;
  for (int attempt = 0; attempt < kCopyAttempts; ++attempt) {
    std::filesystem::remove_all(to);
    std::filesystem::create_directory(to);
    mark_old_copy(to);
    copy_files(from, to, is_in_use);
    if (!is_in_use) return;
    const auto copy = check_in_child(to);
    if (!copy) throw UserError(copy.error().message);
    if (!copy->check.fault) return;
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
    copy_one_store(from / "store", target / "store", true);
    for (const std::filesystem::path& store : former.found) copy_one_store(store, target / store.filename(), false);
    std::filesystem::copy_file(cluster.cluster_file(), copy.cluster_file(),
                               std::filesystem::copy_options::skip_existing);
  } catch (const std::runtime_error&) {   // UserError, or a file
    std::filesystem::remove_all(target);  // an audit would call half a copy damaged
    throw;
  }
}

}  // namespace breakwater
