#include "replica/reconfig/proof_of_possession.hpp"

#include "crypto/digest.hpp"

namespace breakwater {

namespace {

// Only the two sides can compute this, and the proof is a signature on it. So the proof needs both of the member's
// keys. It names the member, so a liar cannot pass on another's proof. No box with this nonce ever leaves the process.
std::optional<Digest> shared_secret(ReplicaId member, const TransportPublicKey& theirs, const TransportSecretKey& own) {
  const std::optional<BoxKey> shared = BoxKey::between(theirs, own);
  if (!shared) return std::nullopt;
  return hash("possession", shared->seal({}, Writer().u32(member.value).bytes()));
}

}  // namespace

std::optional<Signature> prove_possession(ReplicaId member, const SecretKeys& keys,
                                          const TransportPublicKey& challenge) {
  const std::optional<Digest> secret = shared_secret(member, challenge, keys.transport);
  return secret ? std::optional(SigningKey::from_seed(keys.seed).sign(secret->view())) : std::nullopt;
}

bool proves_possession(const Signature& proof, ReplicaId member, const PublicKeys& keys,
                       const TransportKeyPair& challenge) {
  const std::optional<Digest> secret = shared_secret(member, keys.transport_key, challenge.secret_key);
  return secret && verify_ed25519(keys.key, secret->view(), proof);
}

}  // namespace breakwater
