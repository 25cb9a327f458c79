// The engine's notion of time: its tick count, the wall clock at the last tick, and the measured round trip.
#pragma once

#include <algorithm>

#include "core/admission/batcher.hpp"
#include "pbft/config.hpp"

namespace breakwater::pbft {

class Clock {
 public:
  explicit Clock(const Config& config) : config_(config) {}

  // Returns how many ticks' worth of wall time have passed. That is more than one if the replica was too busy to tick.
  std::uint64_t tick(AgreedTime now) {
    const std::uint64_t passed_us = has_time() ? now.value - std::min(now.value, now_.value) : 0;
    ++ticks_;
    now_ = now;
    return std::max<std::uint64_t>(1, passed_us / config_.tick_us);
  }
  void set_timing(const Timing& timing) { timing_ = timing; }

  std::uint64_t ticks() const { return ticks_; }
  bool has_time() const { return now_ != AgreedTime(0); }
  AgreedTime now() const { return now_; }
  bool is_within_skew(AgreedTime time) const {
    return has_time() && std::max(now_, time).value - std::min(now_, time).value <= config_.max_clock_skew_us;
  }
  const Timing& timing() const { return timing_; }
  std::uint64_t round_trip_ticks() const { return timing_.round_trip_ticks(config_.tick_us); }
  // How many undecided slots a correct primary may have, given the measured round trip.
  std::uint64_t max_open_slots() const { return Batcher::max_open(config_.pipeline, round_trip_ticks()); }

 private:
  const Config& config_;
  std::uint64_t ticks_ = 0;  // since the start; it only grows
  AgreedTime now_;           // the wall clock at the last tick, which may go back; 0 before the first
  Timing timing_;            // the last measured round trip and closed links; safety never depends on them
};

}  // namespace breakwater::pbft
