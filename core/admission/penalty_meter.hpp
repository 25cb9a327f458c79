// Limits the processor time that a sender takes with input that orders nothing.
#pragma once

#include <map>

#include "core/admission/shares.hpp"

namespace breakwater {

// Each sender has a leaky bucket. While it overflows, the replica ignores that sender. This proves no fault: a correct
// sender repeats what was lost. Times are nanoseconds. Bounded by the number of principals. One thread.
class PenaltyMeter {
 public:
  // `cost` is the time that one input of `bytes` took.
  void add(const Principal& principal, std::uint64_t cost, std::size_t bytes, std::uint64_t now);
  void forgive(const Principal& principal, std::uint64_t cost);
  bool is_banned(const Principal& principal, std::uint64_t now) const;

 private:
  struct Bucket {
    std::uint64_t empty_at = 0;  // for a client, a value of client_drain_clock_
    std::uint64_t banned_until = 0;
  };
  void drain_clients(std::uint64_t now);

  std::map<Principal, Bucket> buckets_;
  std::uint64_t client_drain_clock_ = 0, drained_at_ = 0;  // a clock that runs `sharing_` times slower
  std::uint64_t sharing_ = 1, count_again_at_ = 0;
};

}  // namespace breakwater
