#include "crypto/hash/keyed_hash.hpp"

#include <sodium.h>

namespace breakwater {

Digest mac(const MacKey& key, ByteView bytes) {
  Digest code;
  crypto_generichash(code.bytes.data(), Digest::kSize, bytes.data(), bytes.size(), key.view().data(), MacKey::kSize);
  return code;
}

bool are_equal_macs(const Digest& a, const Digest& b) {
  return crypto_verify_32(a.view().data(), b.view().data()) == 0;
}

ShortHashKey random_short_hash_key() {
  static_assert(ShortHashKey::kSize == crypto_shorthash_KEYBYTES);
  ShortHashKey key;
  crypto_shorthash_keygen(key.bytes.data());
  return key;
}

std::uint64_t short_hash(const ShortHashKey& key, ByteView bytes) {
  std::array<std::uint8_t, crypto_shorthash_BYTES> out{};
  crypto_shorthash(out.data(), bytes.data(), bytes.size(), key.bytes.data());
  return Reader(out).u64();
}

}  // namespace breakwater
