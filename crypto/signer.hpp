// The interfaces through which engines make and check signatures.
#pragma once

#include "crypto/statement.hpp"

namespace breakwater {

// Signs statements as one replica or client. The same statement always gets the same signature.
// Engines are given a signer. crypto/keys.hpp has the Ed25519 signer, and the simulator has a fast substitute.
class Signer {
 public:
  virtual ~Signer() = default;
  // The caller guarantees that statement.signer is this signer.
  virtual Signature sign(const Statement& statement) = 0;
  virtual Signatory identity() const = 0;
};

// Checks one signature. One thread.
class SignatureChecker {
 public:
  virtual ~SignatureChecker() = default;
  // Returns false for an unknown signer, another cluster, or an invalid signature.
  virtual bool verifies(const SignedStatement& signed_statement) const = 0;
  // Like verifies(), but under the public key that a request carries (ClientKey), without checking who owns that key.
  // The default suits only a checker that has no keys.
  virtual bool verifies_under(const PublicKey&, const SignedStatement& request) const { return verifies(request); }
  // Whether `signer` is known to have this key.
  virtual bool is_key_of(const Signatory& signer, const PublicKey&) const { return knows(signer); }
  // Returns false if no key is known for `signer`. This only gives rejections a better reason; safety never needs it.
  virtual bool knows(const Signatory& /*signer*/) const { return true; }
};

}  // namespace breakwater
