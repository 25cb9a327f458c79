// A bounded cache of verified digests.
#pragma once

#include <vector>

#include "core/assert.hpp"
#include "core/bytes.hpp"

namespace breakwater {

// Keeps at most one digest in each of `entries` buckets. A new digest replaces the old one there, so a lookup is
// one comparison and the cache never grows. An attacker who picks colliding digests can only cause other digests to be
// verified again. One thread.
class DigestCache {
 public:
  explicit DigestCache(std::size_t entries) : kept_(entries) { BW_ASSERT(entries > 0); }

  bool contains(const Digest& key) const { return kept_[index_of(key)] == key && !key.is_zero(); }
  void insert(const Digest& key) { kept_[index_of(key)] = key; }

 private:
  std::size_t index_of(const Digest& key) const { return Reader(key.view()).u64() % kept_.size(); }

  std::vector<Digest> kept_;  // a zero digest marks an empty bucket
};

}  // namespace breakwater
