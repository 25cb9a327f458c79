// How fast clients are read. Internal to net/.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>

#include "replication/shares.hpp"

namespace breakwater {

// A bucket for each client: what it sends fills it, and time empties it, as fast as the shares allow. All buckets stand
// in one room, and whose bucket has more in it than is left free there has to wait. So a client alone may send a lot at
// once, and many that flood cannot do it together. No sockets; one thread.
class ReadPace {
 public:
  using Clock = std::chrono::steady_clock;

  // `bytes` by client, of those who sent anything since the last call. Returns how many have to wait from now on.
  std::size_t arrived(const std::map<std::uint32_t, std::uint64_t>& bytes, Clock::time_point now);
  // This client sent a frame that serves nobody. These are counted for each client by itself, whatever the others do.
  void wasted(std::uint32_t client);
  bool has_to_wait(std::uint32_t client) const;

 private:
  struct Bucket {
    std::uint64_t bytes = 0;
    std::uint64_t wasted = 0;  // frames
    bool waits = false;        // until it is half as full as it would have to be
  };
  void empty(double seconds);

  std::map<std::uint32_t, Bucket> buckets_;  // those with something in them
  Clock::time_point last_;
};

}  // namespace breakwater
