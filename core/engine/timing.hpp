// What a replica's host has measured. An engine derives its rate of proposals and its timeouts from this. Safety never
// depends on it.
#pragma once

#include <cstdint>

namespace breakwater {

// The default describes a network that takes no time.
struct Timing {
  std::uint64_t round_trip_us = 0;  // to a quorum; liars cannot choose it (round_trip_estimator.hpp)
  bool has_slow_disk = false;       // this replica's syncs are far slower than those of a quorum, so it should not lead
  std::uint64_t now_us = 0;         // on a steady clock; while it stands still, a primary does not linger

  // Rounded down, so it is 0 on a local network.
  std::uint64_t round_trip_ticks(std::uint64_t tick_us) const { return round_trip_us / tick_us; }
};

}  // namespace breakwater
