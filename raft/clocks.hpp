// Raft's clocks. TickClock drives the timers, and WallClocks decides whose wall clock may set the group's time.
//
// A leader proposes its clock's reading as agreed time. The state adopts that time, but never goes back. Holds and
// leases expire by it, so one clock that is a year ahead would end all of them permanently. Therefore a member leads
// only while its clock is within max_clock_skew_us of the clocks of a majority, itself included. In PBFT the backups
// check each proposal. A Raft leader is trusted, so it checks itself.
//
// - Every answer to a leader or a candidate carries its sender's clock reading. The receiver keeps the difference from
//   its own clock until the next answer. A follower read its clock at some moment between the question and the
//   answer. The leader assumes the moment that fits best, so a delay never looks like a wrong clock.
// - When this replica's own clock jumps, the check runs in the same tick, before any proposal uses the new time. A
//   leader with a wrong clock steps down at once, and wins no election until its clock is fixed. Its pre-votes disturb
//   nobody.
// - A clock that is frozen or was set back falls behind the others. A process that was suspended for longer than the
//   skew also sees its clock as wrong, and lets the others elect a leader.
// - The check ignores the state's own time. If an earlier fault moved agreed time ahead, the group keeps working, and
//   its time stands still until the clocks catch up.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/engine/timing.hpp"
#include "raft/config.hpp"

namespace breakwater::raft {

// This replica's wall clock, and how far the others' clocks are from it. A reading of 0 comes from a process that has
// not ticked yet, and says nothing. One thread.
class WallClocks {
 public:
  explicit WallClocks(const Config& config)
      : max_skew_us_(static_cast<std::int64_t>(config.max_clock_skew_us)), quorum_(config.quorums.quorum) {}

  AgreedTime now() const { return now_; }
  // Records this replica's own clock reading. A step beyond the allowed skew counts as a jump of this clock alone.
  void set_now(AgreedTime reading);

  // Records another replica's clock reading, as if its message had no delay.
  void note_reading(ReplicaId whose, AgreedTime reading);
  // The leader begins a round of heartbeats now. The caller guarantees that rounds increase.
  void note_round(std::uint64_t round);
  // Takes a reading that a follower made after `round` began. Ignores it if that round is no longer remembered.
  void note_answer(ReplicaId whose, std::uint64_t round, AgreedTime reading);
  void forget_others() { offsets_us_.clear(); }

  // Whether the other replica's clock is known, and within the allowed skew of this one.
  bool agrees_with(ReplicaId other) const;
  bool agrees_with_majority() const;
  // If the clock keeps this replica from leading, returns the explanation. Otherwise returns an empty string.
  std::string skew_warning() const;
  std::size_t others_known() const { return offsets_us_.size(); }

 private:
  bool exceeds_max_skew(std::int64_t us) const { return us < -max_skew_us_ || us > max_skew_us_; }

  const std::int64_t max_skew_us_;
  const std::size_t quorum_;
  AgreedTime now_;  // the last own reading; 0 before the first
  // How far ahead of this clock each other clock was at its last reading, corrected for this clock's jumps since then.
  std::map<ReplicaId, std::int64_t> offsets_us_;
  // For each recent tick, its first round of heartbeats and `now_` at that time, corrected likewise. Bounded in size.
  std::map<std::uint64_t, AgreedTime> rounds_begun_;
};

// Counts the ticks for Raft's timers, and holds the measured round trip, disk speed and closed links.
class TickClock {
 public:
  explicit TickClock(const Config& config) : config_(config) {}

  void tick() { ++now_; }
  void set_timing(const Timing& timing) { timing_ = timing; }

  std::uint64_t now() const { return now_; }  // ticks since the start
  const Timing& timing() const { return timing_; }
  std::uint64_t round_trip() const { return timing_.round_trip_ticks(config_.tick_us); }
  // An election takes two round trips, so a slow network lengthens the timeout.
  std::uint64_t election_timeout() const { return std::max(config_.election_timeout_ticks, 4 * round_trip()); }

 private:
  const Config& config_;
  std::uint64_t now_ = 0;
  Timing timing_;
};

}  // namespace breakwater::raft
