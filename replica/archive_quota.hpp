// Limits the size of the archive of decided slots, so that large, useless requests cannot fill the disks.
#pragma once

#include <span>

#include "store/store.hpp"

namespace breakwater {

// The engines limit the number of archived slots. But clients decide how large a slot is, so this class also limits the
// bytes. It also shrinks the archive when the disk is nearly full, because the journal needs the remaining space to
// keep the group alive. It drops the oldest slots first. It never drops slots after the last saved checkpoint, because
// a restart applies them again. One thread; the store must outlive it.
class ArchiveQuota {
 public:
  // If `max_bytes` is 0, there is no limit.
  ArchiveQuota(const Store& store, std::uint64_t max_bytes) : store_(store), max_bytes_(max_bytes) {}

  // Returns the erasures to add to the transaction of `records`, oldest slot first. Usually there are none.
  std::expected<std::vector<Record>, StoreError> reclaim_space(std::span<const Record> records);

 private:
  // How often the size is checked. If space is short, twice as many slots go as were added since the last check.
  static constexpr std::size_t kSlotsBetweenChecks = 64;

  const Store& store_;
  const std::uint64_t max_bytes_;
  std::size_t added_ = 0;  // slots added since the last check
};

}  // namespace breakwater
