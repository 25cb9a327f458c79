// What a replica's host has measured. An engine derives its rate of proposals and its timeouts from this. Safety never
// depends on it.
#pragma once

#include <algorithm>
#include <cstdint>

namespace breakwater {

// All times are in microseconds. The default describes a network that takes no time.
struct Timing {
  std::uint64_t now = 0;         // on a steady clock
  std::uint64_t round_trip = 0;  // to a quorum; liars cannot choose it (core/round_trip_estimator.hpp)
  std::uint64_t slot_gap = 0;  // slots that open more often than this cost more than they save (app/node/slot_cost.hpp)

  // On a busy machine, even loopback takes a few milliseconds.
  static constexpr std::uint64_t kHighRoundTripUs = 12'000;
  bool is_high_latency() const { return round_trip >= kHighRoundTripUs; }
  // How many slots may be open. The setting `pipeline` is enough for a round trip of 16 ms.
  std::uint64_t max_open(std::uint64_t pipeline) const {
    constexpr std::uint64_t kCovered = 16'000, kMaxTimes = 16;
    return std::clamp(pipeline * round_trip / kCovered, pipeline, kMaxTimes * pipeline);
  }
  std::uint64_t round_trip_ticks(std::uint64_t tick_us) const {
    return is_high_latency() ? (round_trip + tick_us - 1) / tick_us : 0;
  }
};

}  // namespace breakwater
