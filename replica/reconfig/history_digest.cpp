#include "replica/reconfig/history_digest.hpp"

#include "crypto/hash/digest.hpp"

namespace breakwater {

HistoryDigest HistoryDigest::of_batch(const Committed& slot) {
  return {slot.sequence, slot.batch == nullptr ? hash("no batch", ByteView()) : slot.batch->digest};
}

bool HistoryDigest::contradicts(const HistoryDigest& other) const {
  const auto differ = [](const Digest& a, const Digest& b) { return a != b && a != Digest{} && b != Digest{}; };
  return differ(batch, other.batch) || differ(history, other.history);
}

void RecentHistoryDigests::add_slot(const Committed& slot) {
  constexpr std::size_t kSlotsKept = 1024;
  HistoryDigest next = HistoryDigest::of_batch(slot);
  const Digest before = by_slot_.empty() ? Digest{} : by_slot_.rbegin()->second.history;
  next.history = hash("history", before.view(), next.batch.view());
  by_slot_[slot.sequence] = next;
  if (by_slot_.size() > kSlotsKept) by_slot_.erase(by_slot_.begin());
}

void RecentHistoryDigests::add_checkpoint(SequenceNumber slot, const Digest& root) {
  by_slot_.try_emplace(slot, HistoryDigest{slot}).first->second.history = root;
}

std::optional<HistoryDigest> RecentHistoryDigests::find(SequenceNumber slot) const {
  const auto found = by_slot_.find(slot);
  return found == by_slot_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace breakwater
