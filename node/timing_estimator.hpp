// Estimates the round trip to a replica's peers, by sending them echoes (pings) in turn.
#pragma once

#include <chrono>
#include <vector>

#include "core/engine/round_trip_estimator.hpp"
#include "net/codec/hint.hpp"

namespace breakwater {

// For one configuration. One thread.
class TimingEstimator {
 public:
  using Clock = std::chrono::steady_clock;

  TimingEstimator() = default;
  TimingEstimator(const Quorums& quorums, std::vector<ReplicaId> peers) : quorums_(quorums), peers_(std::move(peers)) {}

  // Call it at each tick. Returns the echo to send now, if any. The peers take turns.
  std::optional<std::pair<ReplicaId, Echo>> tick(Clock::time_point now);
  static Echo echo_at(Clock::time_point now);  // for a ping out of turn
  void take(ReplicaId from, const Echo& echo, Clock::time_point now);
  Clock::duration echo_period(Clock::duration tick_length) const;  // the time between two echoes to one peer
  std::uint64_t round_trip_us() const { return round_trip_; }
  // Whether, for 5 s, its round trip has been over 25 ms, and four times the delays of a quorum of peers.
  bool has_slow_links() const { return slow_echoes_ >= kSlowEchoes; }

 private:
  static constexpr std::uint32_t kSlowEchoes = 50;  // a queue on the leader's links must not end its term at once

  Quorums quorums_;
  std::vector<ReplicaId> peers_;
  std::size_t turn_ = 0;
  Clock::time_point next_echo_;
  RoundTripEstimator round_trips_;
  std::uint64_t round_trip_ = 0;
  // Each member's own round trip and sync, as it has last reported them. A sync counts, because it delays our echoes.
  std::map<ReplicaId, std::uint64_t> peer_delays_us_;
  std::uint32_t slow_echoes_ = 0;  // consecutive echoes at which this replica's links were slow
};

}  // namespace breakwater
