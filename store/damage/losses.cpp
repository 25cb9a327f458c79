// Layout of Losses: lacks leaves u8 | lacks root u8 | the count u32 of ranges, and first u64, last u64 of each | for
// each hole: after, before, key and checksum as blobs, records u64, has an unreadable part u8. Layout of RepairHistory:
// repairs u64 | each time u64.
#include "store/damage/losses.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/text/plural.hpp"

namespace breakwater {

namespace {
constexpr std::string_view kRepairsKey = "repairs";
}  // namespace

void SlotRanges::add(SequenceNumber first, SequenceNumber last) {
  if (last < first) return;
  auto next = ranges_.upper_bound(last.next());
  for (; next != ranges_.begin() && std::prev(next)->second.next() >= first; ranges_.erase(std::prev(next))) {
    first = std::min(first, std::prev(next)->first);
    last = std::max(last, std::prev(next)->second);
  }
  ranges_.emplace_hint(next, first, last);
}

void SlotRanges::remove(SequenceNumber first, SequenceNumber last) {
  if (last < first) return;
  add(first, last);  // now one range holds them all
  const auto range = ranges_.extract(std::prev(ranges_.upper_bound(first)));
  if (range.key() < first) ranges_.emplace(range.key(), SequenceNumber(first.value - 1));
  if (range.mapped() > last) ranges_.emplace(last.next(), range.mapped());
}

bool SlotRanges::contains(SequenceNumber n) const {
  const auto next = ranges_.upper_bound(n);
  return next != ranges_.begin() && std::prev(next)->second >= n;
}

std::uint64_t SlotRanges::size() const {
  std::uint64_t slots = 0;
  for (const auto& [first, last] : ranges_) slots += last.value - first.value + 1;
  return slots;
}

std::string Losses::describe() const {
  std::vector<std::string> parts;
  if (lacks_leaves) parts.emplace_back("a part of its state");
  if (lacks_root) parts.emplace_back("the root of its state");
  if (!slots.empty()) parts.push_back(plural(slots.size(), "slot"));
  return fmt::format("{}", fmt::join(parts, " and "));
}

std::expected<Losses, StoreError> losses_of(const Store& store) {
  const auto value = store.get(Table::meta, as_bytes(Losses::kKey));
  if (!value) return std::unexpected(value.error());
  if (auto losses = *value ? decode_losses(**value) : Losses()) return std::move(*losses);
  return std::unexpected(StoreError{store.where() + ": the list of its losses does not decode"});
}

Record losses_record(const Losses& losses) {
  return {Table::meta, to_bytes(Losses::kKey), losses.any() ? std::optional(encode(losses)) : std::nullopt};
}

std::optional<Losses> decode_losses(ByteView bytes) {
  Losses losses;
  Reader in(bytes);
  losses.lacks_leaves = in.flag();
  losses.lacks_root = in.flag();
  for (std::uint32_t left = in.count(UINT32_MAX, 2 * sizeof(std::uint64_t)); left > 0; --left) {
    const SequenceNumber first(in.u64());
    losses.slots.add(first, SequenceNumber(in.u64()));
  }
  while (!in.failed() && !in.finished()) {
    Hole& hole = losses.holes.emplace_back();
    for (Bytes* const field : {&hole.after, &hole.before, &hole.key, &hole.checksum})
      *field = to_bytes(in.text(in.remaining()));
    hole.records = in.u64();
    hole.has_unreadable_part = in.flag();
  }
  return in.failed() ? std::nullopt : std::optional(std::move(losses));
}

Bytes encode(const Losses& losses) {
  Writer out;
  out.u8(losses.lacks_leaves).u8(losses.lacks_root).u32(static_cast<std::uint32_t>(losses.slots.ranges().size()));
  for (const auto& [first, last] : losses.slots.ranges()) out.u64(first.value).u64(last.value);
  for (const Hole& hole : losses.holes) {
    out.blob(hole.after).blob(hole.before).blob(hole.key).blob(hole.checksum);
    out.u64(hole.records).u8(hole.has_unreadable_part);
  }
  return out.take();
}

RepairHistory repair_history_of(const Store& store) {
  const Bytes value = store.get(Table::meta, as_bytes(kRepairsKey)).value_or(std::nullopt).value_or(Bytes());
  Reader in(value);
  RepairHistory history{in.u64()};
  while (!in.failed() && in.remaining() >= sizeof(std::uint64_t)) history.times.emplace_back(in.u64());
  return history;
}

Record one_more_repair(RepairHistory history, AgreedTime now) {
  if (history.times.size() >= RepairHistory::kTimesKept) history.times.erase(history.times.begin());
  Writer out;
  out.u64(history.repairs + 1);
  for (const AgreedTime time : history.times) out.u64(time.value);
  return {Table::meta, to_bytes(kRepairsKey), out.u64(now.value).take()};
}

}  // namespace breakwater
