#include "tests/system/overload/randomized_signature.hpp"

#include <sodium.h>

#include <algorithm>
#include <array>

#include "core/assert.hpp"

namespace breakwater::overload {

namespace {

using Scalar = std::array<std::uint8_t, crypto_core_ed25519_SCALARBYTES>;

// SHA-512 of the parts, as a scalar (RFC 8032, section 5.1.6).
Scalar scalar_of(std::initializer_list<ByteView> parts) {
  crypto_hash_sha512_state state;
  crypto_hash_sha512_init(&state);
  for (const ByteView part : parts) crypto_hash_sha512_update(&state, part.data(), part.size());
  std::array<std::uint8_t, crypto_hash_sha512_BYTES> digest{};
  crypto_hash_sha512_final(&state, digest.data());
  Scalar scalar{};
  crypto_core_ed25519_scalar_reduce(scalar.data(), digest.data());
  return scalar;
}

}  // namespace

// R = r B and S = r + k a, as in the standard, except that r also depends on the salt.
Signature randomized_signature(const Seed& seed, ByteView message, std::uint64_t salt) {
  std::array<std::uint8_t, crypto_hash_sha512_BYTES> expanded{};
  crypto_hash_sha512(expanded.data(), seed.bytes.data(), seed.bytes.size());
  expanded[0] &= 248;
  expanded[31] &= 127;
  expanded[31] |= 64;
  std::array<std::uint8_t, 64> wide{};  // the multiplication below needs a reduced scalar
  std::copy_n(expanded.begin(), 32, wide.begin());
  Scalar secret{};
  crypto_core_ed25519_scalar_reduce(secret.data(), wide.data());

  const Scalar nonce = scalar_of({seed.view(), Writer().u64(salt).take(), message});
  Signature signature;
  std::array<std::uint8_t, crypto_core_ed25519_BYTES> point{};
  const bool is_made = crypto_scalarmult_ed25519_base_noclamp(point.data(), nonce.data()) == 0;
  BW_ASSERT(is_made);
  const PublicKey key = SigningKey::from_seed(seed).public_key();
  Scalar product{}, sum{};
  crypto_core_ed25519_scalar_mul(product.data(), scalar_of({point, key.view(), message}).data(), secret.data());
  crypto_core_ed25519_scalar_add(sum.data(), nonce.data(), product.data());
  std::ranges::copy(point, signature.bytes.begin());
  std::ranges::copy(sum, signature.bytes.begin() + 32);
  BW_ASSERT(verify_ed25519(key, message, signature));
  return signature;
}

}  // namespace breakwater::overload
