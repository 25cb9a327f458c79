// A bounded cache of verified digests.
#pragma once

#include <mutex>
#include <vector>

#include "core/assert.hpp"
#include "core/bytes.hpp"

namespace breakwater {

// Keeps at most one digest in each of `places` places. A new digest replaces the old one in its place, so a lookup is
// one comparison and the cache never grows. An attacker who picks colliding digests can only cause other digests to be
// verified again. Any thread.
class DigestCache {
 public:
  explicit DigestCache(std::size_t entries) : kept_(entries) { BW_ASSERT(entries > 0); }

  bool contains(const Digest& key) const {
    const std::lock_guard lock(mutex_);
    return kept_[index_of(key)] == key && !key.is_zero();
  }
  void insert(const Digest& key) {
    const std::lock_guard lock(mutex_);
    kept_[index_of(key)] = key;
  }

 private:
  std::size_t index_of(const Digest& key) const {
    std::uint64_t prefix;
    std::memcpy(&prefix, key.bytes.data(), sizeof prefix);
    return prefix % kept_.size();
  }

  mutable std::mutex mutex_;
  std::vector<Digest> kept_;  // zero: nothing yet
};

}  // namespace breakwater
