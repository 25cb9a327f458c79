#include "replication/round_trips.hpp"

#include <algorithm>
#include <vector>

namespace breakwater {

void RoundTrips::returned(ReplicaId from, std::uint64_t sent, std::uint64_t now) {
  constexpr std::size_t kMostSamples = 16;
  const Sample sample{now, std::min(now - std::min(now, sent), kLongest)};
  std::deque<Sample>& kept = samples_[from];
  while (!kept.empty() && kept.back().took >= sample.took) kept.pop_back();
  kept.push_back(sample);
  while (kept.size() > kMostSamples || kept.front().at + kRecent < now) kept.pop_front();
}

std::uint64_t RoundTrips::to_quorum(const Quorums& quorums, std::size_t others, std::uint64_t now) const {
  std::vector<std::uint64_t> times;
  for (const auto& [replica, kept] : samples_) {
    if (now < kept.back().at + kSilence) times.push_back(kept.front().took);
  }
  const std::size_t needed = others - quorums.f;
  if (times.size() < needed) return 0;
  std::ranges::sort(times);
  return times[needed - 1];
}

}  // namespace breakwater
