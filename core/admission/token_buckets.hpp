// Token buckets that limit how much useless work each peer or client can cause (docs/design/overload.md, "Overload").
#pragma once

#include <cstdint>
#include <map>

#include "core/admission/principal.hpp"
#include "core/work_meter.hpp"

namespace breakwater {

// What a reader did for one input. It counts operations, not time, so a slow or suspended host overcharges nobody.
struct InputWork {
  std::size_t bytes = 0;              // received
  std::size_t signatures = 0;         // made or checked; the check of a public key counts as one
  std::size_t answer_bytes = 0;       // sent back at once
  std::size_t cached_signatures = 0;  // found in a cache

  // Returns the work for `bytes` of input, with what `meter` has counted since it was last read.
  static InputWork measured(std::size_t bytes, WorkMeter& meter, std::size_t answer_bytes = 0);

  // The price in tokens: the nanoseconds that this work takes on a usual processor.
  std::int64_t price() const;
};

// One token bucket for each principal (peer or client). A token is a nanosecond of work. A bucket starts full, refills
// at a fixed rate, and can go into debt by as much as it holds. Bounded by the number of principals. Deterministic:
// `now` is the caller's clock, real or modelled, and never goes back. One thread.
class TokenBuckets {
 public:
  using Time = std::int64_t;  // nanoseconds
  static constexpr Time kCapacity = 200'000'000;
  static constexpr int kTimePerToken = 50;  // the nanoseconds in which a bucket regains one token
  static constexpr Time kRefillTime = kTimePerToken * kCapacity;

  bool is_empty(const Principal& principal, Time now) const;
  // Takes tokens from the principal's bucket. Returns true if its debt has reached the limit. Repaying that debt takes
  // kRefillTime, and during that time this does not return true again.
  bool drain(const Principal& principal, Time tokens, Time now);
  void refill(const Principal& principal, Time tokens);
  void forget(const Principal& principal) { buckets_.erase(principal); }

 private:
  struct Bucket {
    Time full_at{}, reported_until{};
  };
  std::map<Principal, Bucket> buckets_;
};

}  // namespace breakwater
