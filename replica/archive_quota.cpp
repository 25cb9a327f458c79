#include "replica/archive_quota.hpp"

#include <algorithm>

#include "core/mutant.hpp"
#include "store/layout.hpp"
#include "store/repair.hpp"

namespace breakwater {

namespace {

// This many slots are kept below the last saved checkpoint: twice the longest allowed log window. That checkpoint is at
// most one log window ahead of the stable checkpoint, and a replica that is a log window behind the stable checkpoint
// fetches the state. So no replica needs a slot that was dropped.
constexpr std::uint64_t kSlotsForLaggards = 2048;
}  // namespace

std::expected<std::vector<Record>, StoreError> ArchiveQuota::reclaim_space(std::span<const Record> records) {
  std::vector<Record> oldest;
  if (max_bytes_ == 0) return oldest;
  added_ += static_cast<std::size_t>(
      std::ranges::count_if(records, [](const Record& r) { return r.table == Table::archive && r.value; }));
  if (added_ < kSlotsBetweenChecks) return oldest;
  const std::size_t to_erase = 2 * std::exchange(added_, 0);
  if (mutant(Mutant::archive_unbounded)) return oldest;
  if (store_.bytes_in(Table::archive) <= max_bytes_ && !store_.is_low_on_space()) return oldest;
  const std::expected<SequenceNumber, StoreError> checkpoint = checkpoint_of(store_);
  if (!checkpoint) return std::unexpected(checkpoint.error());
  const auto scanned = store_.scan_keys(Table::archive, [&](ByteView key) {
    const SequenceNumber n = sequence_of_key(key).value_or(*checkpoint);
    if (oldest.size() == to_erase || n.plus(kSlotsForLaggards) >= *checkpoint) return false;
    oldest.push_back({Table::archive, Bytes(key.begin(), key.end()), std::nullopt});
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return oldest;
}

}  // namespace breakwater
