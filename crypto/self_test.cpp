// Known-answer tests of the installed libsodium. They run before any key is trusted.
#include <sodium.h>

#include <fmt/format.h>
#include "crypto/keys.hpp"

namespace breakwater {

namespace {

template <class Fixed>
Fixed fixed_from_hex(std::string_view text) {
  return Fixed::from(from_hex(text).value_or(Bytes{})).value_or(Fixed{});
}

struct KnownSignature {
  std::string_view seed, public_key, message, signature;
};

// RFC 8032, section 7.1, tests 1 and 2.
constexpr KnownSignature kKnownSignatures[] = {
    {"9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60",
     "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a", "",
     "e5564300c360ac729086e2cc806e828a84877f1eb8e5d974d873e065224901555fb8821590a33bacc61e39701cf9b46bd25bf5f0595bbe24"
     "655141438e7a100b"},
    {"4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb",
     "3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c", "72",
     "92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aee"
     "b00d291612bb0c00"},
};

std::optional<std::string> check_known_signature(const KnownSignature& known) {
  const SigningKey key = SigningKey::from_seed(fixed_from_hex<Seed>(known.seed));
  const Bytes message = from_hex(known.message).value_or(Bytes{});
  const auto signature = fixed_from_hex<Signature>(known.signature);
  if (key.public_key() != fixed_from_hex<PublicKey>(known.public_key)) return "a known seed gives the wrong key";
  if (key.sign(message) != signature) return "a known message gets the wrong signature";
  if (!verify_ed25519(key.public_key(), message, signature)) return "a known valid signature is refused";
  for (const std::size_t flipped : {std::size_t{0}, std::size_t{32}}) {  // in R, and in S
    Signature wrong = signature;
    wrong.bytes[flipped] ^= 1;
    if (verify_ed25519(key.public_key(), message, wrong)) return "a signature with a flipped bit passes";
  }
  Bytes longer = message;
  longer.push_back(0);
  if (verify_ed25519(key.public_key(), longer, signature)) return "a signature passes for another message";
  return std::nullopt;
}

// Test 1 again, with a point of order 8, or of order 2, added to R, and with S computed for that R. RFC 8032, section
// 5.1.7, lets a verifier multiply by the cofactor, and so accept these. libsodium's releases refuse them, but its
// development branch does not. Members that disagreed on a signature would disagree on a certificate.
constexpr std::string_view kMixedOrderSignatures[] = {
    "e87997aa4252662127e6038862cb45483f6abf88fac62efe41e9e2a76f244443"
    "10aaecf060159cb6f1f8f9dfdcbbb17388aeac2d1bcf0322c8075e84357f3d0e",
    "08a9bcff3c9f538d6f791d337f917d757b7880e1471a268b278c1f9addb6feaa"
    "c409cc8967fcb80e750598547122f29e829c5e9905cdcc54fc14e09c712db707",
};

std::optional<std::string> check_mixed_order() {
  const auto key = fixed_from_hex<PublicKey>(kKnownSignatures[0].public_key);
  for (const std::string_view signature : kMixedOrderSignatures) {
    if (verify_ed25519(key, {}, fixed_from_hex<Signature>(signature)))
      return "a signature whose R has mixed order passes";
  }
  return std::nullopt;
}

// BLAKE2b-256 of the empty string, computed through the same library calls that `hash` uses.
constexpr std::string_view kEmptyBlake2b = "0e5751c026e543b2e8ab2eb06099daa1d1e5df47778f7787faab45cdf12fe3a8";

std::optional<std::string> check_digest() {
  Digest digest;
  crypto_generichash(digest.bytes.data(), Digest::kSize, nullptr, 0, nullptr, 0);
  if (digest != fixed_from_hex<Digest>(kEmptyBlake2b)) return "BLAKE2b gives the wrong digest";
  return std::nullopt;
}

}  // namespace

std::optional<std::string> crypto_init() {
  if (sodium_init() < 0) return "libsodium does not initialise; install a current libsodium";
  std::optional<std::string> failure = check_digest();
  for (const KnownSignature& known : kKnownSignatures) {
    if (!failure) failure = check_known_signature(known);
  }
  if (!failure) failure = check_mixed_order();
  if (!failure) return std::nullopt;
  return fmt::format("libsodium fails a known-answer test: {}; install a current release of libsodium", *failure);
}

}  // namespace breakwater
