#include "node/monitoring/state_comparison.hpp"

#include <algorithm>
#include <utility>

#include "crypto/hash/digest.hpp"
#include "replica/state_mismatches.hpp"

namespace breakwater {

namespace {
constexpr std::size_t kRootsKept = 256, kHalfRoot = Digest::kSize / 2;

bool are_in_conflict(const Digest& one, const Digest& other) {
  const auto has_log = [](const Digest& d) {
    return !std::ranges::equal(d.view().last(kHalfRoot), Digest{}.view().last(kHalfRoot));
  };
  const std::size_t known = has_log(one) && has_log(other) ? Digest::kSize : kHalfRoot;
  return !std::ranges::equal(one.view().first(known), other.view().first(known));
}
}  // namespace

void StateComparison::begin_configuration(const ChainEntry& entry, const Store& store) {
  *this = StateComparison(std::move(root_));
  configuration_ = entry.name;
  start_ = entry.base;
  mismatches_ = state_mismatches(store, entry.name);
}

void StateComparison::executed(const Committed& slot) {
  const bool is_first = slot.sequence == start_.next();
  const bool follows = slot.sequence == std::exchange(last_, slot.sequence).next() && log_ != Digest{};
  const Digest& batch = slot.batch == nullptr ? kNullDigest : slot.batch->digest;
  log_ = is_first || follows ? hash("recent slots", Writer().fixed(is_first ? Digest{} : log_).fixed(batch).bytes())
                             : Digest{};
  if (slot.checkpoint_due) start_ = slot.sequence;
  const std::uint64_t second = slot.batch == nullptr ? second_ : slot.batch->time.value / 1'000'000;
  const bool begins_second = std::exchange(second_, second) != second;
  if (slot.checkpoint_due) checkpoint_second_ = second;
  if (slot.checkpoint_due || (begins_second && second > checkpoint_second_ + 1)) keep_root(slot.sequence);
}

std::optional<StateRoot> StateComparison::next_root(SequenceNumber executed) {
  const bool rests = std::exchange(at_last_echo_, executed) == executed && executed.value != 0;
  if (rests && (roots_.empty() || roots_.rbegin()->first != executed)) keep_root(executed);
  return latest_root();
}

std::optional<StateRoot> StateComparison::latest_root() const {
  if (roots_.empty()) return std::nullopt;
  return StateRoot{roots_.rbegin()->first, roots_.rbegin()->second};
}

void StateComparison::keep_root(SequenceNumber slot) {
  roots_.erase(roots_.lower_bound(slot), roots_.end());  // a repair may take the replica back
  Digest root = root_();
  const Digest log = slot == last_ ? log_ : Digest{};
  std::ranges::copy(log.view().last(kHalfRoot), root.bytes.begin() + kHalfRoot);
  roots_.emplace(slot, root);
  if (roots_.size() > kRootsKept) roots_.erase(roots_.begin());
  for (const auto& [peer, theirs] : awaited_) compare(peer, theirs);
}

void StateComparison::heard(ReplicaId peer, const StateRoot& theirs, SequenceNumber executed) {
  compare(peer, theirs);
  // Keep waiting for the peer's earlier root, because a replica that is always behind would never reach its latest one.
  if (StateRoot& awaited = awaited_[peer]; awaited.slot <= executed) awaited = theirs;
}

SequenceNumber StateComparison::reached_by(std::size_t peers) const {
  std::vector<SequenceNumber> slots(peers);
  for (const auto& [peer, theirs] : awaited_) slots.push_back(theirs.slot);
  std::ranges::sort(slots, std::greater());
  return slots[peers - 1];
}

void StateComparison::compare(ReplicaId peer, const StateRoot& theirs) {
  const auto own = roots_.find(theirs.slot);
  if (own != roots_.end() && are_in_conflict(own->second, theirs.root)) add_mismatch(peer, theirs.slot);
}

void StateComparison::add_mismatch(ReplicaId with, SequenceNumber slot) {
  if (mismatches_.emplace(with, std::max(slot, SequenceNumber(1))).second) is_saved_ = false;
}

std::expected<void, StoreError> StateComparison::save(Store& store) {
  if (is_saved_) return {};
  const Record record = state_mismatches_record(configuration_, mismatches_);
  auto saved = store.commit({&record, 1});
  if (!saved && !saved.error().no_space) return saved;
  is_saved_ = saved.has_value();
  return {};
}

}  // namespace breakwater
