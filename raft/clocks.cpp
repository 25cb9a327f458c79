// Decides whose wall clock may set the group's time.
//
// A leader proposes its clock's reading as agreed time. The state adopts that time, but never goes back. Holds and
// leases expire by it, so one clock that is a year ahead would end all of them permanently. Therefore a member leads
// only while its clock is within max_clock_skew_us of the clocks of a majority, itself included. In PBFT the backups
// check each proposal (pbft/normal_case.cpp, time_is_acceptable). A Raft leader is trusted, so it checks itself.
//
// - Every answer to a leader or a candidate carries its sender's clock reading. The receiver keeps the difference from
//   its own clock until the next answer. It ignores the reading in a late answer: answers queue up at a busy leader,
//   and their clocks would seem to be behind.
// - When this replica's own clock jumps, the check runs in the same tick, before any proposal uses the new time. A
//   leader with a wrong clock steps down at once, and wins no election until its clock is fixed. Its pre-votes disturb
//   nobody.
// - A clock that is frozen or was set back falls behind the others. A process that was suspended for longer than the
//   skew also sees its clock as wrong, and lets the others elect a leader.
// - The check ignores the state's own time. If an earlier fault moved agreed time ahead, the group keeps working, and
//   its time stands still until the clocks catch up.
#include <algorithm>
#include <cstdlib>
#include <utility>

#include "raft/engine.hpp"
#include "replication/mutant.hpp"

namespace breakwater::raft {

namespace {
std::int64_t ahead(AgreedTime a, AgreedTime b) { return static_cast<std::int64_t>(a.value - b.value); }
}  // namespace

// A process that has not ticked yet does not know the time.
void RaftEngine::note_clock(ReplicaId whose, AgreedTime reading) {
  if (reading.value != 0) clocks_ahead_.insert_or_assign(whose, ahead(reading, wall_clock_));
}

void RaftEngine::read_own_clock(AgreedTime reading) {
  const std::int64_t passed = ahead(reading, std::exchange(wall_clock_, reading));
  // Rounds may follow each other quickly, so an answer is late by its age: after an eighth of the allowed skew or a
  // little more.
  const std::int64_t period = static_cast<std::int64_t>(config_.max_clock_skew_us / 8);
  if (const std::int64_t age = std::abs(ahead(reading, marked_at_)); age >= period) {
    fresh_round_ = age <= 2 * period ? marked_round_ : round_ + 1;
    marked_round_ = round_ + 1;
    marked_at_ = reading;
  }
  if (!is_astray(passed)) return;  // this time passed for the others too
  for (auto& [other, its] : clocks_ahead_) its -= passed;
}

bool RaftEngine::is_astray(std::int64_t us) const {
  const auto most = static_cast<std::int64_t>(config_.max_clock_skew_us);
  return us < -most || us > most;
}

bool RaftEngine::agrees_with(ReplicaId other) const {
  const auto clock = clocks_ahead_.find(other);
  return clock != clocks_ahead_.end() && !is_astray(clock->second);
}

bool RaftEngine::agrees_with_majority() const {
  const auto agreeing =
      std::ranges::count_if(clocks_ahead_, [&](const auto& clock) { return !is_astray(clock.second); });
  return static_cast<std::size_t>(agreeing) + 1 >= config_.quorums.quorum || mutant(Mutant::raft_any_clock_leads);
}

// If the clock keeps this replica from leading, returns the explanation. Otherwise returns an empty string.
std::string RaftEngine::clock_complaint() const {
  const auto astray = std::ranges::find_if(clocks_ahead_, [&](const auto& clock) { return is_astray(clock.second); });
  if (astray == clocks_ahead_.end() || agrees_with_majority()) return "";
  const auto& [other, its] = *astray;
  return "clocks that agree: this one is " + std::to_string(std::abs(its) / 1'000'000) + " s " +
         (its < 0 ? "ahead of" : "behind") + " that of replica " + std::to_string(other.value) +
         "; fix the wrong clock";
}

}  // namespace breakwater::raft
