// Keyed hashes: message authentication codes, and a short hash. Any thread.
#pragma once

#include "core/bytes.hpp"

namespace breakwater {

using MacKey = FixedBytes<struct MacKeyTag, 32>;

// Keyed BLAKE2b-256 (RFC 7693).
Digest mac(const MacKey& key, ByteView bytes);
// Compares in constant time.
bool are_equal_macs(const Digest& a, const Digest& b);

using ShortHashKey = FixedBytes<struct ShortHashKeyTag, 16>;

ShortHashKey random_short_hash_key();
// SipHash-2-4 (Aumasson and Bernstein, 2012), which is fast. The result is the same on every machine.
std::uint64_t short_hash(const ShortHashKey& key, ByteView bytes);

}  // namespace breakwater
