#include "crypto/roster.hpp"

namespace breakwater {

std::set<ReplicaId> Roster::replica_ids() const {
  std::set<ReplicaId> ids;
  for (const auto& [id, key] : replicas_) ids.insert(id);
  return ids;
}

const PublicKey* Roster::key_of(const Signatory& signer) const {
  // Each signer has one key. Another version would be a second encoding of the same signer.
  if (signer.version != KeyVersion(0)) return nullptr;
  if (signer.role == SignerRole::client) {
    const ClientEntry* entry = client(ClientId(signer.id));
    return entry == nullptr ? nullptr : &entry->key;
  }
  const auto found = replicas_.find(ReplicaId(signer.id));
  return found == replicas_.end() ? nullptr : &found->second;
}

const ClientEntry* Roster::client(ClientId id) const {
  const auto found = clients_.find(id);
  return found == clients_.end() ? nullptr : &found->second;
}

}  // namespace breakwater
