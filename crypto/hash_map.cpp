#include "crypto/hash_map.hpp"

#include <sodium.h>

#include "crypto/digest.hpp"

namespace breakwater {

static_assert(HashKey::kSize == crypto_shorthash_KEYBYTES && sizeof(std::uint64_t) == crypto_shorthash_BYTES);

HashKey hash_key_from(std::uint64_t seed) {
  const Digest digest = hash("hash key", Writer().u64(seed).bytes());
  return Reader(digest.view()).fixed<HashKey>();
}

std::size_t KeyedHash::operator()(std::string_view text) const {
  std::uint64_t out = 0;
  crypto_shorthash(reinterpret_cast<unsigned char*>(&out), as_bytes(text).data(), text.size(), key.bytes.data());
  return out;
}

}  // namespace breakwater
