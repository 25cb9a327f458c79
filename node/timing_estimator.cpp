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
  return std::pair(peers_[turn_++ % peers_.size()], Echo{us});
}

TimingEstimator::Clock::duration TimingEstimator::echo_period(Clock::duration tick_length) const {
  return std::max<Clock::duration>(kEchoInterval, tick_length) * std::ssize(peers_);
}

Echo TimingEstimator::echo_at(Clock::time_point now) { return {in_microseconds(now)}; }

void TimingEstimator::take(ReplicaId from, const Echo& echo, Clock::time_point now) {
  if (!quorums_.has(from)) return;
  if (echo.is_answer) round_trips_.returned(from, echo.sent, in_microseconds(now));
  peer_round_trips_[from] = echo.round_trip_us;
}

bool TimingEstimator::has_slow_links() const {
  constexpr std::uint64_t kToleratedUs = 25'000;
  const auto is_far_nearer = [&](const auto& peer) { return peer.second != 0 && peer.second < round_trip_ / 4; };
  return round_trip_ > kToleratedUs && std::ranges::count_if(peer_round_trips_, is_far_nearer) >= quorums_.quorum;
}

}  // namespace breakwater
