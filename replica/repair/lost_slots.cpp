#include "replica/repair/lost_slots.hpp"

#include <algorithm>

namespace breakwater {

namespace {

class LossFinder {
 public:
  explicit LossFinder(DamagedArchive archive) : archive_(std::move(archive)) {}

  LostSlots run() {
    find_between_known_slots();
    find_at_the_end();
    find_up_to_the_checkpoint();
    find_at_the_beginning();
    lost_.may_lack_more |= archive_.missing > 0;

    // What is still missing lay beside an installed state, or has left no trace. Raft needs the checkpoint's slot.
    if (archive_.missing > 0 && checkpoint_.value > 0 && !archive_.known.contains(checkpoint_)) {
      add(checkpoint_, checkpoint_);
      if (archive_.installed.contains(checkpoint_)) lost_.first_kept = checkpoint_;
    }
    return lost_;
  }

 private:
  // Returns the last state that was installed at or before this slot, or 0.
  SequenceNumber installed_by(SequenceNumber n) const {
    const auto next = archive_.installed.upper_bound(n);
    return next == archive_.installed.begin() ? SequenceNumber(0) : *std::prev(next);
  }
  SequenceNumber before(SequenceNumber n, std::uint64_t slots) const {
    return SequenceNumber(n.value - std::min(n.value, slots));
  }
  void add(SequenceNumber first, SequenceNumber last) {
    if (last < first) return;
    lost_.slots.add(first, last);
    archive_.known.add(first, last);
    archive_.missing -= std::min(archive_.missing, last.value - first.value + 1);
  }

  void find_between_known_slots() {
    std::optional<SequenceNumber> previous;
    for (const SlotRanges known = archive_.known; const auto& [first, last] : known.ranges()) {
      if (previous || first > checkpoint_)
        add(std::max(previous.value_or(checkpoint_), installed_by(first)).next(), before(first, 1));
      previous = last;
    }
  }

  // The head's count says how many slots an unreadable part at the end has held, unless another hole may have held
  // them.
  void find_at_the_end() {
    const SequenceNumber last = archive_.known.last();
    if (archive_.holes.empty() || !archive_.holes.back().before.empty()) return;
    lost_.may_lack_more = true;
    if (archive_.known.empty() || installed_by(checkpoint_) > last) return;
    const Hole& hole = archive_.holes.back();
    const bool is_only_open_hole = std::ranges::all_of(archive_.holes, [&](const Hole& other) {
      const std::optional<SequenceNumber> after = sequence_of_key(other.after), next = sequence_of_key(other.before);
      return after && (!next || installed_by(*next) < *after);
    });
    const bool is_counted = hole.has_unreadable_part && is_only_open_hole;
    lost_.may_lack_more = hole.has_unreadable_part && !is_counted;
    // The hole begins at the last intact slot. That lies before `last` if an earlier repair still lacks later ones.
    const SequenceNumber last_shown = sequence_of_key(hole.after).value_or(SequenceNumber(0)).plus(hole.records);
    const SequenceNumber last_counted = last.plus(archive_.missing);
    add(last.next(), is_counted ? last_counted : std::min(last_counted, last_shown));
  }

  // A replica that has made a checkpoint by itself has archived all slots up to it. The count is only the last
  // resort: a lost write can bring back slots that had expired, and those make it too low.
  void find_up_to_the_checkpoint() {
    const SequenceNumber earliest = archive_.known.empty() ? before(checkpoint_, archive_.missing) : SequenceNumber(0);
    add(std::max({archive_.known.last(), installed_by(checkpoint_), earliest}).next(), checkpoint_);
  }

  void find_at_the_beginning() {
    if (archive_.known.empty() || archive_.holes.empty() || !archive_.holes.front().after.empty()) return;
    const Hole& hole = archive_.holes.front();
    const SequenceNumber last = before(archive_.known.ranges().begin()->first, 1);
    add(before(last, hole.has_unreadable_part ? archive_.missing : std::min(archive_.missing, hole.records)).next(),
        last);
  }

  DamagedArchive archive_;
  const SequenceNumber checkpoint_ = archive_.checkpoint;
  LostSlots lost_;
};

}  // namespace

LostSlots find_lost_slots(DamagedArchive archive) { return LossFinder(std::move(archive)).run(); }

}  // namespace breakwater
