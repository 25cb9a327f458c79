// SipHash-2-4 (Aumasson and Bernstein, 2012): a fast keyed hash of 64 bits.
#pragma once

#include "core/bytes.hpp"

namespace breakwater {

using ShortHashKey = FixedBytes<struct ShortHashKeyTag, 16>;

ShortHashKey random_short_hash_key();
// Pure; any thread. The result is the same on every machine.
std::uint64_t short_hash(const ShortHashKey& key, ByteView bytes);

}  // namespace breakwater
