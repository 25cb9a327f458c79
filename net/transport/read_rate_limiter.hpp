// Limits how fast a replica reads from its clients. Internal to net/.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>

#include "core/admission/shares.hpp"

namespace breakwater {

// Each client has a leaky bucket. Its bytes fill the bucket, which drains at the client's share of the rate. All
// buckets share one capacity. A client must wait when its bucket holds more than the capacity that is still free. So a
// single client may send a large burst, but many flooding clients cannot all do so. No sockets; one thread.
class ReadRateLimiter {
 public:
  using Clock = std::chrono::steady_clock;

  // `bytes` is what each active client has sent since the last call. Returns how many clients start waiting now.
  std::size_t arrived(const std::map<std::uint32_t, std::uint64_t>& bytes, Clock::time_point now);
  // Counts a useless frame from this client. Each client has its own limit for these, independent of other clients.
  void penalize(std::uint32_t client, std::uint64_t frames = 1);
  bool is_throttled(std::uint32_t client) const;
  // True if a further penalty would not make the wait any longer.
  bool has_max_penalty(std::uint32_t client) const;

 private:
  struct Bucket {
    std::uint64_t bytes = 0;
    std::uint64_t penalty = 0;  // frames
    bool waits = false;         // until the bucket drains to half of its limit
  };
  void empty(double seconds);

  std::map<std::uint32_t, Bucket> buckets_;  // only the buckets that are not empty
  Clock::time_point last_;
};

}  // namespace breakwater
