#include "sdk/client/repliers.hpp"

#include <algorithm>
#include <utility>

namespace breakwater {

bool ReplierSelector::agreed(std::optional<ReplicaId> presumed_leader) {
  // Another replica orders requests now, and it may be one of the chosen repliers.
  if (chosen_ && presumed_leader != presumed_leader_) {
    want_all();
    return true;
  }
  if (chosen_ || !presumed_leader || quorums_.weak < 2 || ++outcomes_ < trial_) return false;
  std::set<ReplicaId> chosen;
  const std::vector<ReplicaId> ids = quorums_.ids();
  // All clients choose the same replicas. Clients that get their answers together send again together and share a slot.
  for (std::uint32_t i = 0; i < quorums_.n && chosen.size() + 1 < quorums_.weak; ++i) {
    const ReplicaId candidate = ids[(quorums_.place_of(*presumed_leader) + 1 + i) % quorums_.n];
    if (candidate == *presumed_leader || !heard_.contains(candidate) || suspected_.contains(candidate)) continue;
    chosen.insert(candidate);
  }
  outcomes_ = 0;
  if (chosen.size() + 1 < quorums_.weak) {
    suspected_.clear();  // a suspected replica may recover before the next trial
    trial_ = std::min(2 * trial_, kLongestTrial);
    return false;
  }
  presumed_leader_ = presumed_leader;
  chosen_ = std::move(chosen);
  return true;
}

ReplierSelector::Clock::duration ReplierSelector::note_late(Interval interval) {
  constexpr std::size_t kIntervalsKept = 256;
  if (interval.from >= interval.to) return {};
  Clock::duration known{};
  for (; !late_.empty() && late_.back().to > interval.from; late_.pop_back()) {
    known += late_.back().to - late_.back().from;
    interval.from = std::min(interval.from, late_.back().from);
  }
  if (late_.size() == kIntervalsKept) late_.pop_front();
  late_.push_back(interval);
  return interval.to - interval.from - known;
}

// An answer is late after 1.5 times the time of the first answer. This counts the time on the clock in which any answer
// is late, because one late answer may hold up a whole window of requests. That time may be a fifth of the time in
// which the client waits. So the client keeps more than half of its throughput. The limit allows for a single stall.
bool ReplierSelector::completed(ReplicaId last, const Times& times) {
  const Clock::duration passed = times.outcome - std::max(times.sent, std::exchange(last_outcome_, times.outcome));
  if (!chosen_) return false;
  const Clock::duration first = times.first_answer - times.sent;
  const Clock::duration late = note_late({times.first_answer + first / 2, times.outcome});
  lost_ = std::max(lost_ + late - passed / 5, Clock::duration());
  if (late == Clock::duration() || lost_ < 4 * first + std::chrono::milliseconds(200)) return false;
  suspect(last);
  want_all();
  return true;
}

void ReplierSelector::want_all() {
  outcomes_ = 0;
  lost_ = {};
  heard_.clear();
  if (chosen_) trial_ = std::min(2 * trial_, kLongestTrial);
  chosen_.reset();
}

}  // namespace breakwater
