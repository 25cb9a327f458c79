#include "node/outdated_store.hpp"

#include "replica/reconfig/membership/membership_record.hpp"
#include "sdk/config/user_error.hpp"
#include "store/layout.hpp"
#include "store/wal/store_guard.hpp"

namespace breakwater {

void expect_not_outdated(const std::filesystem::path& store_directory, const ClusterConfig& cluster) {
  const Chain chain = cluster.chain();
  if (chain.last_outdated_slot() == SequenceNumber(0)) return;

  std::error_code is_missing;
  if (!std::filesystem::exists(store_directory / kDataFile, is_missing) || !try_reading(store_directory)) return;
  const auto disk = WalDisk::open(store_directory, OpenMode::read_only);
  if (!disk) return;
  const auto store = Store::open_any(**disk);
  if (!store || store->identity().cluster != cluster.cluster) return;

  const auto checked = refuse_outdated_state(*store, chain);
  if (!checked && checked.error().store_is_sound) throw UserError(checked.error().message);
}

}  // namespace breakwater
