// BLAKE2b-256 digests.
#pragma once

#include <string_view>

#include "core/bytes.hpp"

namespace breakwater {

// Returns the BLAKE2b-256 of the domain's length (u8), the domain (at most 255 bytes) and `bytes`. The domain keeps the
// digests of different kinds of data apart. Pure; any thread; `crypto_init()` need not have run.
Digest hash(std::string_view domain, ByteView bytes);
// Like hash() above, over the length of `first` (u64), `first` and `second`. Use each domain with only one of the two.
Digest hash(std::string_view domain, ByteView first, ByteView second);

// The 16-byte checksum of stored values: a digest over all parts, each with its length. A long part is first reduced
// with a faster, weaker hash. So the checksum detects damage, but an attacker can make a collision.
std::array<std::uint8_t, 16> checksum(std::initializer_list<ByteView> parts);

}  // namespace breakwater
