// How a member shows an operator that it has the secret halves of the keys that it offers. Everybody knows public keys,
// so a liar can offer those of a correct member.
#pragma once

#include "crypto/keys.hpp"
#include "replica/reconfig/messages.hpp"

namespace breakwater {

// `challenge` is a random value that the operator made for this question. Any thread.
Possession prove_possession(ReplicaId member, const SecretKeys& keys, const Digest& challenge);
bool proves_possession(const Possession& proof, ReplicaId member, const PublicKeys& keys, const Digest& challenge);

}  // namespace breakwater
