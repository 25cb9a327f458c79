// Keeps the bookings of each client spread over the buckets of the state tree.
#pragma once

#include <array>
#include <map>

#include "core/ids.hpp"
#include "crypto/merkle.hpp"

namespace breakwater::booking {

// A client chooses its booking ids, so it can search for ids that share a bucket. A bucket is hashed, read and
// sent as a whole, so a huge bucket would stop state transfer. Therefore a client may have 64 bookings in one bucket,
// plus twice its average. Ordinary ids reach that limit with a probability below 10^-20, and no client can use up
// the quota of another. The counts are derived from the bookings, and need no leaves. One thread.
class BucketQuota {
 public:
  static constexpr std::uint64_t kMinQuota = 64;

  bool has_capacity(ClientId owner, std::uint16_t bucket) const {
    const auto found = owned_.find(owner);
    if (found == owned_.end()) return true;
    return found->second.in_bucket[bucket] < kMinQuota + 2 * found->second.all / StateTree::kBuckets;
  }
  void add(ClientId owner, std::uint16_t bucket) {
    Owned& owned = owned_[owner];
    ++owned.all;
    ++owned.in_bucket[bucket];
  }
  void remove(ClientId owner, std::uint16_t bucket) {
    Owned& owned = owned_.at(owner);
    --owned.all;
    --owned.in_bucket[bucket];
  }

 private:
  struct Owned {
    std::uint64_t all = 0;
    std::array<std::uint32_t, StateTree::kBuckets> in_bucket{};
  };
  std::map<ClientId, Owned> owned_;
};

}  // namespace breakwater::booking
