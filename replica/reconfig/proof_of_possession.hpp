// How a member shows an operator that it has the secret halves of the keys that it offers. Everybody knows public keys,
// so a liar can offer those of a correct member.
#pragma once

#include "crypto/keys.hpp"

namespace breakwater {

// `challenge` is the public half of a key that the operator made for this question. Returns nothing for a weak one.
std::optional<Signature> prove_possession(ReplicaId member, const SecretKeys& keys,
                                          const TransportPublicKey& challenge);
bool proves_possession(const Signature& proof, ReplicaId member, const PublicKeys& keys,
                       const TransportKeyPair& challenge);

}  // namespace breakwater
