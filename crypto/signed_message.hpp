// Messages that carry statements and signatures.
#pragma once

#include <vector>

#include "core/engine/message.hpp"
#include "crypto/signer.hpp"

namespace breakwater {

// How a signature in a message relates to the outer signature, with which the sender signs the message itself.
enum class SignatureScope : std::uint8_t {
  outer,    // the sender's own; the others are checked only if this one is valid
  covered,  // inside the bytes that the outer signature covers: if it fails, the sender signed a lie
  beside,   // merely attached: if it fails, the message is dropped and nobody is convicted
};

struct CarriedSignature {
  SignatureScope carriage;
  SignedStatement signed_statement;
  std::optional<PublicKey> key = {};  // the public key that a request carries (ClientKey), if any

  // Checks the signature. It does not check that `key` belongs to the signer.
  bool verifies(const SignatureChecker& checker) const {
    return key ? checker.verifies_under(*key, signed_statement) : checker.verifies(signed_statement);
  }
};

// Returns a request's signature, ready to be checked. `group` is the group's id, which clients sign.
inline CarriedSignature signature_of(const Request& request, const Digest& group,
                                     SignatureScope carriage = SignatureScope::beside) {
  const ClientKey named = client_key_of(request.body);
  return {carriage,
          {request_statement(group, request), request.signature},
          named.version == KeyVersion(0) ? std::nullopt : std::optional(named.key)};
}

// A message that lists every statement and signature it carries, the outer one first. Messages without an outer
// signature (they promise nothing) are authenticated by the channel alone.
class SignedMessage : public Message {
 public:
  virtual void list_carried(std::vector<CarriedSignature>& out, const Digest& cluster) const = 0;
  // Whether each body in the message hashes to the digest in its statement. Called once, before any signature check.
  virtual bool digests_match() const = 0;
};

}  // namespace breakwater
