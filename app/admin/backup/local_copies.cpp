#include "app/admin/backup/local_copies.hpp"

#include <algorithm>

#include "app/admin/stores/store_files.hpp"
#include "app/node/replica_process.hpp"
#include "sdk/audit/store_report.hpp"
#include "store/wal/store_guard.hpp"

namespace breakwater {

ReplicaId reader_id() { return ReplicaId(kUnnamedLearner); }

std::vector<std::filesystem::path> reader_dirs(const ClusterDir& cluster) {
  std::vector<std::filesystem::path> dirs;
  std::error_code is_missing;
  for (const auto& entry : std::filesystem::directory_iterator(cluster.dir / "followers", is_missing)) {
    if (std::filesystem::exists(entry.path() / "store", is_missing)) dirs.push_back(entry.path());
  }
  std::ranges::sort(dirs);
  return dirs;
}

std::optional<SequenceNumber> last_slot_in(const ClusterDir& cluster, ReplicaId id,
                                           const std::filesystem::path& store) try {
  if (!std::filesystem::exists(store / kDataFile) || !try_reading(store)) return std::nullopt;
  const auto file = StoreFile::open(cluster, id, store);
  if (file == nullptr) return std::nullopt;
  return or_throw(audit::end_of(file->store(), {cluster.config.chain(), {}})).decided;
} catch (const std::runtime_error&) {
  return std::nullopt;
}

}  // namespace breakwater
