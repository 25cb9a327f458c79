#include "node/timing_estimator.hpp"

#include <algorithm>

namespace breakwater {

namespace {
constexpr auto kEchoInterval = std::chrono::milliseconds(100);  // each echo wakes four threads

std::uint64_t in_microseconds(TimingEstimator::Clock::time_point time) {
  return time.time_since_epoch() / std::chrono::microseconds(1);
}
}  // namespace

std::optional<std::pair<ReplicaId, Echo>> TimingEstimator::tick(Clock::time_point now) {
  if (now < next_echo_ || peers_.empty()) return std::nullopt;
  next_echo_ = now + kEchoInterval;
  const std::uint64_t us = in_microseconds(now);
  round_trip_ = round_trips_.to_quorum(quorums_, peers_.size(), us);

  constexpr std::uint64_t kToleratedUs = 25'000;
  const auto is_far_quicker = [&](const auto& peer) { return peer.second < round_trip_ / 4; };
  const bool is_slow =
      round_trip_ > kToleratedUs && std::ranges::count_if(peer_delays_us_, is_far_quicker) >= quorums_.quorum;
  slow_echoes_ = is_slow ? std::min(slow_echoes_ + 1, kSlowEchoes) : 0;
  return std::pair(peers_[turn_++ % peers_.size()], Echo{us});
}

TimingEstimator::Clock::duration TimingEstimator::echo_period(Clock::duration tick_length) const {
  return std::max<Clock::duration>(kEchoInterval, tick_length) * std::ssize(peers_);
}

Echo TimingEstimator::echo_at(Clock::time_point now) { return {in_microseconds(now)}; }

void TimingEstimator::take(ReplicaId from, const Echo& echo, Clock::time_point now) {
  if (!quorums_.has(from)) return;
  if (echo.is_answer) round_trips_.returned(from, echo.sent, in_microseconds(now));
  if (echo.round_trip_us > 0) peer_delays_us_[from] = echo.round_trip_us + echo.sync_us;
}

}  // namespace breakwater
