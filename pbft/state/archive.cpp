#include "pbft/state/archive.hpp"

#include <algorithm>

#include "core/engine/retention.hpp"

namespace breakwater::pbft {

void Archive::add(const Decision& decision) {
  const SequenceNumber slot = decision.commits.statement.sequence;
  const auto key = [](SequenceNumber n) { return Writer().ordered_u64(n.value).take(); };
  unwritten_.push_back({slot, {Table::archive, key(slot), encode_archived(decision.commits, decision.batch)}});
  if (first_served_.value == 0) first_served_ = slot;

  expire_slots(oldest_, slot, first_to_keep(slot),
               [&](SequenceNumber n) { unwritten_.push_back({slot, {Table::archive, key(n), std::nullopt}}); });
  first_served_ = std::max(first_served_, oldest_);
}

void Archive::tick() {
  if (is_due_) write();
  is_due_ = !unwritten_.empty();
}

void Archive::finish_round() {
  const bool has_ended = decisions_.executed() == decisions_.last();
  const bool can_join = outbox_.has_records() && (is_due_ || unwritten_.size() >= kMaxUnwrittenRecords);
  if (has_ended || can_join) write();
}

// Stops before the next checkpoint, whose slot must enter the archive together with this replica's checkpoint vote.
// Otherwise a restart would skip that slot and lose the vote, which the group may need.
void Archive::write() {
  const std::uint64_t interval = config_.checkpoint_interval;
  const SequenceNumber next_checkpoint((decisions_.executed().value / interval + 1) * interval);
  const auto must_wait = [&](const Unwritten& u) { return u.slot >= next_checkpoint && u.slot > log_.low_watermark(); };

  const auto end = std::ranges::find_if(unwritten_, must_wait);
  for (auto it = unwritten_.begin(); it != end; ++it) outbox_.persist(std::move(it->record));
  unwritten_.erase(unwritten_.begin(), end);
  is_due_ = false;
}

// If more than f replicas lie, the slots decided here may contradict the fetched state. Their certificates are then the
// proof, so write those that are not on disk yet.
Install Archive::prepare_install(const Statement& checkpoint) {
  write();
  const SequenceNumber first = first_to_keep(checkpoint.sequence);
  Install install{{checkpoint.sequence, {}, checkpoint.digest}, {}, first};
  for (const Unwritten& u : unwritten_) {
    if (u.slot >= first && u.slot <= checkpoint.sequence) install.records.push_back(u.record);
  }
  return install;
}

void Archive::restart_after(SequenceNumber installed) {
  first_served_ = std::max(first_served_, installed.next());
  oldest_ = first_to_keep(installed);
  unwritten_.clear();
  is_due_ = false;
}

SequenceNumber Archive::first_to_keep(SequenceNumber last) const { return first_kept(last, config_.archive_retention); }

}  // namespace breakwater::pbft
