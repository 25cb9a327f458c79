#include "crypto/hash/digest.hpp"

#include <sodium.h>

#include "core/assert.hpp"

namespace breakwater {

static_assert(Digest::kSize == crypto_generichash_BYTES);

namespace {

// BLAKE2b-256 over several parts. It cannot fail: the library rejects only wrong sizes, and ours are constants.
class Hasher {
 public:
  // Starts with the domain, length first, so that no domain is a prefix of another.
  explicit Hasher(std::string_view domain) {
    BW_ASSERT(domain.size() <= 255);
    crypto_generichash_init(&state_, nullptr, 0, Digest::kSize);
    const auto size = static_cast<std::uint8_t>(domain.size());
    update({&size, 1});
    update(as_bytes(domain));
  }
  void update(ByteView bytes) {
    if (!bytes.empty()) crypto_generichash_update(&state_, bytes.data(), bytes.size());
  }
  void update_prefixed(ByteView bytes) { update_prefixed(bytes, bytes.size()); }
  void update_prefixed(ByteView bytes, std::uint64_t length) {
    update(Writer().u64(length).bytes());
    update(bytes);
  }
  Digest finish() {
    Digest out;
    crypto_generichash_final(&state_, out.bytes.data(), out.bytes.size());
    return out;
  }

 private:
  crypto_generichash_state state_;
};

constexpr std::size_t kLongPartBytes = 512;

// Poly1305 with a key that is no secret. Like a CRC, it detects damage but not forgery. It is far faster than BLAKE2b.
std::array<std::uint8_t, crypto_onetimeauth_BYTES> polynomial_hash(ByteView bytes) {
  static const Digest key = hash("checksum key", {});
  std::array<std::uint8_t, crypto_onetimeauth_BYTES> out;
  crypto_onetimeauth(out.data(), bytes.data(), bytes.size(), key.bytes.data());
  return out;
}

}  // namespace

Digest hash(std::string_view domain, ByteView bytes) {
  Hasher hasher(domain);
  hasher.update(bytes);
  return hasher.finish();
}

Digest hash(std::string_view domain, ByteView first, ByteView second) {
  Hasher hasher(domain);
  hasher.update_prefixed(first);
  hasher.update(second);
  return hasher.finish();
}

std::array<std::uint8_t, 16> checksum(std::initializer_list<ByteView> parts) {
  Hasher hasher("checksum");
  for (const ByteView part : parts) {
    if (part.size() <= kLongPartBytes) hasher.update_prefixed(part);
    else hasher.update_prefixed(polynomial_hash(part), part.size());
  }
  const Digest digest = hasher.finish();
  std::array<std::uint8_t, 16> out;
  std::memcpy(out.data(), digest.bytes.data(), out.size());
  return out;
}

}  // namespace breakwater
