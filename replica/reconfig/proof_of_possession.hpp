// Proof of possession: a member shows an operator that it has the secret keys for the public keys that it offers.
// Without it, a Byzantine member could offer the public keys of a correct one.
#pragma once

#include "crypto/keys.hpp"
#include "replica/reconfig/messages.hpp"

namespace breakwater {

// `challenge` is a random value that the operator made for this question. Any thread.
Possession prove_possession(ReplicaId member, const SecretKeys& keys, const Digest& challenge);
bool proves_possession(const Possession& proof, ReplicaId member, const PublicKeys& keys, const Digest& challenge);

}  // namespace breakwater
