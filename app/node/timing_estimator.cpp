#include "app/node/timing_estimator.hpp"

namespace breakwater {

namespace {
constexpr auto kEchoInterval = std::chrono::milliseconds(100);  // each echo wakes four threads
constexpr std::size_t kMaxEchoesInTick = 32;                    // after a pause, many arrive at once

std::uint64_t in_microseconds(TimingEstimator::Clock::duration time) {
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(time).count());
}
}  // namespace

std::optional<std::pair<ReplicaId, Echo>> TimingEstimator::tick(Clock::time_point now) {
  taken_.clear();
  if (now < next_echo_ || peers_.empty()) return std::nullopt;
  next_echo_ = now + kEchoInterval;
  const std::uint64_t us = in_microseconds(now.time_since_epoch());
  round_trip_ = round_trips_.to_quorum(quorums_, peers_.size(), us);
  return std::pair(peers_[turn_++ % peers_.size()], Echo{us});
}

bool TimingEstimator::take(ReplicaId from, const Echo& echo, Clock::time_point now) {
  if (++taken_[from] > kMaxEchoesInTick) return false;
  if (!echo.is_answer || !quorums_.has(from)) return true;
  const std::uint64_t us = in_microseconds(now.time_since_epoch());
  round_trips_.returned(from, echo.sent, us);
  return true;
}

Timing TimingEstimator::timing(Clock::time_point now) { return {in_microseconds(now.time_since_epoch()), round_trip_}; }

}  // namespace breakwater
