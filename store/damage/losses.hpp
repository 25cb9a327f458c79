// The records in Table::meta about repairs: what a rebuilt store still lacks, and how often it was rebuilt.
#pragma once

#include <map>

#include "store/damage/remains.hpp"
#include "store/store.hpp"

namespace breakwater {

// A set of slots, as ranges that neither overlap nor touch.
class SlotRanges {
 public:
  // Both ends count. These do nothing if `last` is below `first`.
  void add(SequenceNumber first, SequenceNumber last);
  void remove(SequenceNumber first, SequenceNumber last);
  bool contains(SequenceNumber n) const;
  bool empty() const { return ranges_.empty(); }
  std::uint64_t size() const;
  SequenceNumber last() const { return empty() ? SequenceNumber(0) : ranges_.rbegin()->second; }
  const std::map<SequenceNumber, SequenceNumber>& ranges() const { return ranges_; }  // first to last

 private:
  std::map<SequenceNumber, SequenceNumber> ranges_;
};

// While a store has this record, its replica only repairs it (replica/repair/repairer.hpp).
struct Losses {
  static constexpr std::string_view kKey = "losses";

  bool lacks_leaves = false;
  std::vector<Hole> holes = {};  // in Table::leaves
  bool lacks_root = false;       // of its checkpoint
  SlotRanges slots = {};         // of Table::archive

  bool any() const { return lacks_leaves || lacks_root || !slots.empty(); }
  std::string describe() const;  // such as "a part of its state and 3 slots"
};
std::expected<Losses, StoreError> losses_of(const Store& store);
// Returns the record that losses_of() reads, or its erasure if nothing is lost.
Record losses_record(const Losses& losses);
Bytes encode(const Losses& losses);
std::optional<Losses> decode_losses(ByteView bytes);

struct RepairHistory {
  static constexpr std::size_t kTimesKept = 16;

  std::uint64_t repairs = 0;
  std::vector<AgreedTime> times = {};  // of the last ones, by the host's clock
};
// Returns no repairs if the record is damaged, which a check of the store reports.
RepairHistory repair_history_of(const Store& store);
Record one_more_repair(RepairHistory history, AgreedTime now);

}  // namespace breakwater
