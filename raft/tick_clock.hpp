// Counts the ticks for Raft's timers, and holds the measured round trip, disk speed and closed links.
#pragma once

#include "core/engine/timing.hpp"
#include "raft/config.hpp"

namespace breakwater::raft {

class TickClock {
 public:
  explicit TickClock(const Config& config) : config_(config) {}

  void tick() { ++now_; }
  void set_timing(const Timing& timing) { timing_ = timing; }

  std::uint64_t now() const { return now_; }  // ticks since the start
  const Timing& timing() const { return timing_; }
  std::uint64_t round_trip() const { return timing_.round_trip_ticks(config_.tick_us); }
  // An election takes two round trips, so a slow network lengthens the timeout.
  std::uint64_t election_timeout() const { return std::max(config_.election_timeout_ticks, 4 * round_trip()); }

 private:
  const Config& config_;
  std::uint64_t now_ = 0;
  Timing timing_;
};

}  // namespace breakwater::raft
