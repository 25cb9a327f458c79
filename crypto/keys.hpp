// Ed25519 keys, and the checks that run before any key is trusted.
#pragma once

#include <string>

#include "crypto/hash/digest_cache.hpp"
#include "crypto/roster.hpp"
#include "crypto/signer.hpp"

namespace breakwater {

// Initialises libsodium and runs the known-answer tests of signatures and digests.
// Returns the failure in a line, or nothing. Call once per process before any other function of crypto/.
std::optional<std::string> crypto_init();

using Seed = FixedBytes<struct SeedTag, 32>;

// A signing key. Wiped on destruction; never copied.
class SigningKey {
 public:
  static SigningKey from_seed(const Seed& seed);
  static SigningKey from_transport_key(const TransportSecretKey& secret);
  static Seed random_seed();  // for new keys, nonces and local secrets
  SigningKey(SigningKey&&) noexcept;
  SigningKey& operator=(SigningKey&&) noexcept;
  ~SigningKey();

  PublicKey public_key() const;
  Signature sign(ByteView message) const;

 private:
  SigningKey() = default;
  std::array<std::uint8_t, 64> secret_{};
};

struct SecretKeys {
  Seed seed;
  TransportSecretKey transport;

  PublicKeys public_keys() const { return {SigningKey::from_seed(seed).public_key(), transport_public_key(transport)}; }
  TransportKeyPair channel() const { return {transport_public_key(transport), transport}; }
  static SecretKeys random() { return {SigningKey::random_seed(), new_transport_secret_key()}; }
  bool operator==(const SecretKeys&) const = default;
};

// is_canonical() and is_valid_key() apply two rules that libsodium may or may not apply, depending on its build.
// Replicas that disagreed about one signature would disagree about a certificate. Any thread.
// True if the second half of the signature is a reduced scalar (RFC 8032, §5.1.7).
bool is_canonical(const Signature& signature);
// True if the key is the canonical encoding of a point that generates the curve's prime-order subgroup. This costs
// about as much as a verification, so a key is checked when it is read in (docs/design/overload.md, "Public keys").
bool is_valid_key(const PublicKey& key);
inline bool are_valid(const PublicKeys& keys) {
  return is_valid_key(keys.key) && is_valid_key({keys.transport_key.bytes});
}

// True if the signature is canonical, and `key` signed `message`. The caller guarantees a valid key. Any thread.
bool verify_ed25519(const PublicKey& key, ByteView message, const Signature& signature);

// The arithmetic that makes and verifies the signature of a statement. The simulator derives a faster substitute, which
// must count its operations on the WorkMeter as Ed25519 does.
class SignatureScheme {
 public:
  virtual ~SignatureScheme() = default;
  virtual Signature sign(const SigningKey& key, const Statement& statement) const;
  virtual bool verify(const PublicKey& key, const SignedStatement& signed_statement) const;
  virtual std::size_t cache_entries() const { return 65'536; }  // how many valid signatures a checker remembers
};
inline const SignatureScheme kEd25519;

// Signs with an Ed25519 key, and counts its signatures for the statistics.
class Ed25519Signer final : public Signer {
 public:
  Ed25519Signer(SigningKey key, Signatory identity, const SignatureScheme& scheme = kEd25519)
      : key_(std::move(key)), identity_(identity), scheme_(&scheme) {}
  Signature sign(const Statement& statement) override;
  Signatory identity() const override { return identity_; }
  std::uint64_t signatures() const { return signatures_; }

 private:
  SigningKey key_;
  Signatory identity_;
  const SignatureScheme* scheme_;
  std::uint64_t signatures_ = 0;
};

// Checks signatures against `roster`, which must outlive it. Counts the checks that missed its cache. One thread.
class Ed25519Checker final : public SignatureChecker {
 public:
  explicit Ed25519Checker(const Roster& roster, const SignatureScheme& scheme = kEd25519)
      : roster_(roster), scheme_(scheme) {}
  bool verifies(const SignedStatement& signed_statement) const override;
  bool verifies_under(const PublicKey& key, const SignedStatement& request) const override;
  bool is_key_of(const Signatory& signer, const PublicKey& key) const override;
  bool knows(const Signatory& signer) const override;
  // Caches the signature as valid without checking it. The caller guarantees that this process made it, or has
  // verified it under the roster's key.
  void remember(const SignedStatement& signed_here);
  std::uint64_t verifications() const { return verifications_; }

 private:
  const Roster& roster_;
  const SignatureScheme& scheme_;
  mutable DigestCache cache_{scheme_.cache_entries()};  // the signatures known to be valid
  mutable std::uint64_t verifications_ = 0;
};

// Signs, and adds each signature to the checker's cache, because replicas get their own statements back inside other
// messages. The signer and the checker must outlive it. One thread.
class CachingSigner final : public Signer {
 public:
  CachingSigner(Signer& signer, Ed25519Checker& checker) : signer_(signer), checker_(checker) {}
  Signature sign(const Statement& statement) override;
  Signatory identity() const override { return signer_.identity(); }

 private:
  Signer& signer_;
  Ed25519Checker& checker_;
};

}  // namespace breakwater
