#include "replica/reconfig/proof_of_possession.hpp"

#include "crypto/hash/digest.hpp"

namespace breakwater {

namespace {

// The digest covers the member and both keys, so nobody can reuse another member's proof, or half of it. Statements,
// certificates and TLS handshakes are longer than a digest, so these signatures cannot be misused as one of those.
Digest possession_digest(ReplicaId member, const PublicKeys& keys, const Digest& challenge) {
  Writer out;
  encode(out.u32(member.value).fixed(challenge), keys);
  return hash("possession", out.bytes());
}

}  // namespace

Possession prove_possession(ReplicaId member, const SecretKeys& keys, const Digest& challenge) {
  const Digest digest = possession_digest(member, keys.public_keys(), challenge);
  return {SigningKey::from_seed(keys.seed).sign(digest.view()),
          SigningKey::from_transport_key(keys.transport).sign(digest.view())};
}

bool proves_possession(const Possession& proof, ReplicaId member, const PublicKeys& keys, const Digest& challenge) {
  const Digest digest = possession_digest(member, keys, challenge);
  return verify_ed25519(keys.key, digest.view(), proof.by_key) &&
         verify_ed25519(PublicKey{keys.transport_key.bytes}, digest.view(), proof.by_transport_key);
}

}  // namespace breakwater
