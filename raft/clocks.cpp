// Decides whose wall clock may set the group's time.
//
// A leader proposes its clock's reading as agreed time. The state adopts that time, but never goes back. Holds and
// leases expire by it, so one clock that is a year ahead would end all of them permanently. Therefore a member leads
// only while its clock is within max_clock_skew_us of the clocks of a majority, itself included. In PBFT the backups
// check each proposal (pbft/normal_case.cpp, is_timely). A Raft leader is trusted, so it checks itself.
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
#include <algorithm>
#include <cstdlib>
#include <utility>

#include <fmt/format.h>
#include "core/mutant.hpp"
#include "raft/engine.hpp"

namespace breakwater::raft {

namespace {
constexpr std::size_t kRoundsRemembered = 1024;  // ten seconds at the default tick, and more when the leader is idle

std::int64_t ahead(AgreedTime a, AgreedTime b) { return static_cast<std::int64_t>(a.value - b.value); }
}  // namespace

// A process that has not ticked yet does not know the time.
void RaftEngine::note_clock(ReplicaId whose, AgreedTime reading) {
  if (reading.value != 0) clock_offsets_.insert_or_assign(whose, ahead(reading, wall_clock_));
}

void RaftEngine::note_round() {
  if (!rounds_begun_.empty() && rounds_begun_.rbegin()->second == wall_clock_) return;
  rounds_begun_.emplace_hint(rounds_begun_.end(), round_, wall_clock_);
  if (rounds_begun_.size() > kRoundsRemembered) rounds_begun_.erase(rounds_begun_.begin());
}

void RaftEngine::note_answer(const AppendEntriesResult& m) {
  const auto later = rounds_begun_.upper_bound(m.round);
  if (later == rounds_begun_.begin() || m.clock.value == 0) return;
  const std::int64_t offset_at_send = ahead(m.clock, std::prev(later)->second),
                     offset_at_reply = ahead(m.clock, wall_clock_);
  const auto [minimum, maximum] = std::minmax(offset_at_send, offset_at_reply);
  clock_offsets_.insert_or_assign(m.sender(), std::clamp<std::int64_t>(0, minimum, maximum));
}

void RaftEngine::read_own_clock(AgreedTime reading) {
  const std::int64_t passed = ahead(reading, std::exchange(wall_clock_, reading));
  if (!exceeds_max_skew(passed)) return;  // this time passed for the others too
  for (auto& [other, its] : clock_offsets_) its -= passed;
  for (auto& [round, begun] : rounds_begun_) begun.value += static_cast<std::uint64_t>(passed);
}

bool RaftEngine::exceeds_max_skew(std::int64_t us) const {
  const auto maximum = static_cast<std::int64_t>(config_.max_clock_skew_us);
  return us < -maximum || us > maximum;
}

bool RaftEngine::agrees_with(ReplicaId other) const {
  const auto clock = clock_offsets_.find(other);
  return clock != clock_offsets_.end() && !exceeds_max_skew(clock->second);
}

bool RaftEngine::agrees_with_majority() const {
  const auto agreeing =
      std::ranges::count_if(clock_offsets_, [&](const auto& clock) { return !exceeds_max_skew(clock.second); });
  return static_cast<std::size_t>(agreeing) + 1 >= config_.quorums.quorum || mutant(Mutant::raft_any_clock_leads);
}

// If the clock keeps this replica from leading, returns the explanation. Otherwise returns an empty string.
std::string RaftEngine::clock_skew_warning() const {
  const auto skewed =
      std::ranges::find_if(clock_offsets_, [&](const auto& clock) { return exceeds_max_skew(clock.second); });
  if (skewed == clock_offsets_.end() || agrees_with_majority()) return "";
  const auto& [other, its] = *skewed;
  return fmt::format("clocks that agree: this one is {} s {} that of replica {}; fix the wrong clock",
                     std::abs(its) / 1'000'000, its < 0 ? "ahead of" : "behind", other.value);
}

}  // namespace breakwater::raft
