#include "raft/clocks.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include <fmt/format.h>
#include "core/mutant.hpp"

namespace breakwater::raft {

namespace {
constexpr std::size_t kRoundsRemembered = 1024;  // ten seconds at the default tick, and more when the leader is idle

std::int64_t ahead(AgreedTime a, AgreedTime b) { return static_cast<std::int64_t>(a.value - b.value); }
}  // namespace

void WallClocks::note_reading(ReplicaId whose, AgreedTime reading) {
  if (reading.value != 0) offsets_us_.insert_or_assign(whose, ahead(reading, now_));
}

void WallClocks::note_round(std::uint64_t round) {
  if (!rounds_begun_.empty() && rounds_begun_.rbegin()->second == now_) return;
  rounds_begun_.emplace_hint(rounds_begun_.end(), round, now_);
  if (rounds_begun_.size() > kRoundsRemembered) rounds_begun_.erase(rounds_begun_.begin());
}

void WallClocks::note_answer(ReplicaId whose, std::uint64_t round, AgreedTime reading) {
  const auto later = rounds_begun_.upper_bound(round);
  if (later == rounds_begun_.begin() || reading.value == 0) return;

  const std::int64_t offset_at_send = ahead(reading, std::prev(later)->second);
  const std::int64_t offset_at_reply = ahead(reading, now_);
  const auto [minimum, maximum] = std::minmax(offset_at_send, offset_at_reply);
  offsets_us_.insert_or_assign(whose, std::clamp<std::int64_t>(0, minimum, maximum));
}

void WallClocks::set_now(AgreedTime reading) {
  const std::int64_t passed = ahead(reading, std::exchange(now_, reading));
  if (!exceeds_max_skew(passed)) return;  // no jump: the same time has passed for the other clocks
  for (auto& [other, its] : offsets_us_) its -= passed;
  for (auto& [round, begun] : rounds_begun_) begun.value += static_cast<std::uint64_t>(passed);
}

bool WallClocks::agrees_with(ReplicaId other) const {
  const auto clock = offsets_us_.find(other);
  return clock != offsets_us_.end() && !exceeds_max_skew(clock->second);
}

bool WallClocks::agrees_with_majority() const {
  const auto agreeing =
      std::ranges::count_if(offsets_us_, [&](const auto& clock) { return !exceeds_max_skew(clock.second); });
  return static_cast<std::size_t>(agreeing) + 1 >= quorum_ || mutant(Mutant::raft_any_clock_leads);
}

std::string WallClocks::skew_warning() const {
  const auto skewed =
      std::ranges::find_if(offsets_us_, [&](const auto& clock) { return exceeds_max_skew(clock.second); });
  if (skewed == offsets_us_.end() || agrees_with_majority()) return "";
  const auto& [other, its] = *skewed;
  return fmt::format("clocks that agree: this one is {} s {} that of replica {}; fix the wrong clock",
                     std::abs(its) / 1'000'000, its < 0 ? "ahead of" : "behind", other.value);
}

}  // namespace breakwater::raft
