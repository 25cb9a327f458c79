// How the store keys the leaves of the state tree, in Table::leaves and Table::staging: the leaf's bucket, big-endian,
// then the leaf's own key. So the leaves of a bucket lie together, in key order.
#pragma once

#include <limits>

#include "crypto/hash/merkle.hpp"

namespace breakwater {

inline constexpr std::size_t kBucketPrefixBytes = 2;

// The key, without the bucket prefix, of the leaf that holds the agreed time as a u64 of microseconds.
inline const Bytes kTimeKey = to_bytes("t");

inline Bytes bucket_prefix(std::uint32_t bucket) {
  static_assert(StateTree::kBuckets <= std::numeric_limits<std::uint16_t>::max());
  return {static_cast<std::uint8_t>(bucket >> 8), static_cast<std::uint8_t>(bucket)};
}

// `bucket` must be the bucket of `key`.
inline Bytes stored_leaf_key(ByteView key, std::uint32_t bucket) {
  return Writer().u8(static_cast<std::uint8_t>(bucket >> 8)).u8(static_cast<std::uint8_t>(bucket)).raw(key).take();
}
inline Bytes stored_leaf_key(ByteView key) { return stored_leaf_key(key, state_bucket(key)); }

// Returns the leaf's own key, or an empty view if `stored` is not a valid stored key.
inline ByteView leaf_key(ByteView stored) {
  return stored.size() < kBucketPrefixBytes ? ByteView() : stored.subspan(kBucketPrefixBytes);
}

inline bool is_in_bucket(ByteView stored, std::uint32_t bucket) {
  return stored.size() >= kBucketPrefixBytes && stored[0] == static_cast<std::uint8_t>(bucket >> 8) &&
         stored[1] == static_cast<std::uint8_t>(bucket);
}

}  // namespace breakwater
