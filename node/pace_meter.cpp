#include "node/pace_meter.hpp"

namespace breakwater {

namespace {
constexpr auto kBetweenEchoes = std::chrono::milliseconds(40);
constexpr std::size_t kMostEchoesInTick = 32;  // after a pause, many arrive at once

std::uint64_t in_microseconds(PaceMeter::Clock::duration time) {
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(time).count());
}
}  // namespace

std::optional<std::pair<ReplicaId, Echo>> PaceMeter::tick(Clock::time_point now) {
  taken_.clear();
  if (now < next_echo_ || peers_.empty()) return std::nullopt;
  next_echo_ = now + kBetweenEchoes;
  const std::uint64_t us = in_microseconds(now.time_since_epoch());
  round_trip_ = round_trips_.to_quorum(quorums_, peers_.size(), us);
  return std::pair(peers_[turn_++ % peers_.size()], Echo{us});
}

bool PaceMeter::take(ReplicaId from, const Echo& echo, Clock::time_point now) {
  if (++taken_[from] > kMostEchoesInTick) return false;
  if (echo.is_answer && quorums_.has(from))
    round_trips_.returned(from, echo.sent, in_microseconds(now.time_since_epoch()));
  return true;
}

Pace PaceMeter::pace(Clock::time_point now) {
  return {in_microseconds(now.time_since_epoch()), round_trip_, in_microseconds(slot_cost_.gap(now))};
}

}  // namespace breakwater
