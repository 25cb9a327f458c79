// What a replica's host has measured: the round trip, disk speed and closed links. An engine derives its rate of
// proposals, its timeouts and who should lead from this. Safety never depends on it.
#pragma once

#include <cstdint>

#include "core/replica_set.hpp"

namespace breakwater {

// The default describes a network that takes no time.
struct Timing {
  std::uint64_t round_trip_us = 0;  // to a quorum; see round_trip_estimator.hpp
  bool is_slow_host = false;        // this replica's syncs or links are far slower than those of a quorum
  std::uint64_t now_us = 0;         // on a steady clock; if it stands still, a primary never waits to fill a batch
  ReplicaSet closed_links = {};     // the peers whose connection was open, and is closed now (link_monitor.hpp)
  bool is_stopping = false;         // the process will end in a moment, so a leader should hand over now

  // For an engine that trusts its leader to judge itself. PBFT's backups time their primary instead.
  bool should_not_lead() const { return is_slow_host || is_stopping; }
  // The round trip in whole ticks, rounded down. So it is 0 on a local network.
  std::uint64_t round_trip_ticks(std::uint64_t tick_us) const { return round_trip_us / tick_us; }
};

}  // namespace breakwater
