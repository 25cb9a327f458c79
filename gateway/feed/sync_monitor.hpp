// Judges from the members' answers whether an embedded learner has caught up with its group, and how old its state is.
#pragma once

#include "gateway/feed/published_state.hpp"
#include "replica/learner.hpp"

namespace breakwater::feed {

// It does no I/O. For the learner's thread.
class SyncMonitor {
 public:
  using Clock = std::chrono::steady_clock;

  // What the learner knows after a round of its loop.
  struct Observation {
    Learner::Sources sources;
    Quorums quorums;
    bool is_paused;  // its disk is full, so it drops what the members say
    std::uint64_t executed_slot, journal_slot, group_slot;
    AgreedTime slot_time, wall_time;  // the last executed slot's agreed time, or 0; and this host's clock
  };

  explicit SyncMonitor(Clock::time_point now) : current_at_(now) {}

  // The learner has read its store, up to `slot`.
  void on_recovered(std::uint64_t slot, Clock::time_point now);
  void on_advance(Clock::time_point now) { advanced_at_ = now; }
  void update(const Observation& seen, Clock::time_point now);
  // Forgets everything but the age of the state. Call it after an error.
  void reset() { *this = SyncMonitor(current_at_); }

  const SyncStatus& status() const { return status_; }
  Clock::time_point connected_at() const { return connected_at_; }
  // Since this time, a quorum of members has lacked the last slot that the learner had then. If no quorum lacks that
  // slot, it is the time of the last update().
  Clock::time_point ahead_since() const { return ahead_mark_.time; }
  Clock::time_point current_at() const { return current_at_; }  // when the state was last up to date

 private:
  struct SlotAtTime {
    std::uint64_t slot = 0;
    Clock::time_point time;
  };

  SyncStatus status_;
  Clock::time_point heard_at_, connected_at_, advanced_at_, current_at_;
  std::uint64_t recovered_slot_ = 0;
  SlotAtTime ahead_mark_;               // the learner's last slot then; it stays while a quorum lacks that slot
  std::optional<SlotAtTime> age_mark_;  // a slot that the group had at a time, and the learner lacks
  bool was_current_ = false;            // the learner has reached an `age_mark_` before
};

}  // namespace breakwater::feed
