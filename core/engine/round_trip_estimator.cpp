#include "core/engine/round_trip_estimator.hpp"

#include <algorithm>
#include <vector>

namespace breakwater {

void RoundTripEstimator::returned(ReplicaId from, std::uint64_t sent, std::uint64_t now) {
  constexpr std::size_t kMaxSamples = 16;
  const Sample sample{now, std::min(now - std::min(now, sent), kLongest)};
  std::deque<Sample>& kept = samples_[from];
  while (!kept.empty() && kept.back().took >= sample.took) kept.pop_back();
  kept.push_back(sample);
  while (kept.size() > kMaxSamples || kept.front().at + kRecent < now) kept.pop_front();
}

std::uint64_t RoundTripEstimator::to_quorum(const Quorums& quorums, std::size_t others, std::uint64_t now) const {
  const auto heard_within = [&](std::uint64_t time) {
    std::vector<std::uint64_t> times;
    for (const auto& [replica, kept] : samples_) {
      if (now < kept.back().at + time) times.push_back(kept.front().took);
    }
    return times;
  };
  // A peer that has failed to return two pings counts among the slowest, if enough other peers have answered.
  constexpr std::uint64_t kTwoEchoPeriodsUs = 200'000;
  const std::size_t needed = others - quorums.f;
  std::vector<std::uint64_t> times = heard_within(std::min(kSilence, (others + 1) * kTwoEchoPeriodsUs));
  if (times.size() < needed) times = heard_within(kSilence);
  if (times.size() < needed) return 0;
  std::ranges::sort(times);
  return times[needed - 1];
}

}  // namespace breakwater
