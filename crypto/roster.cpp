#include "crypto/roster.hpp"

namespace breakwater {

// Skips version 0 of each key. Only add_client() sets that, because evidence against a primary depends on it.
void Roster::learn_keys(ClientId id, const ClientEntry& entry) {
  for (std::uint32_t i = 0; i <= entry.earlier.size(); ++i) {
    const KeyVersion version = entry.first_version().plus(i);
    if (version == KeyVersion(0)) continue;
    learned_->emplace(std::pair(id, version), i < entry.earlier.size() ? entry.earlier[i].key : entry.key);
  }
}

Roster Roster::without_replicas(const Digest& name) const {
  Roster copy = *this;
  copy.cluster_ = name;
  copy.replicas_.clear();
  return copy;
}

std::set<ReplicaId> Roster::replica_ids() const {
  std::set<ReplicaId> ids;
  for (const auto& [id, key] : replicas_) ids.insert(id);
  return ids;
}

const PublicKey* Roster::key_of(const Signatory& signer) const {
  if (signer.role == SignerRole::client) {
    const ClientEntry* const entry = client(ClientId(signer.id));
    if (entry != nullptr && signer.version == entry->version) return &entry->key;
    if (entry != nullptr && signer.version >= entry->first_version() && signer.version < entry->version) {
      return &entry->earlier[signer.version.value - entry->first_version().value].key;
    }
    const auto learned = learned_->find({ClientId(signer.id), signer.version});
    return learned == learned_->end() ? nullptr : &learned->second;
  }
  if (signer.version != KeyVersion(0)) return nullptr;  // it would be a second encoding of the same signer
  const auto found = replicas_.find(ReplicaId(signer.id));
  return found == replicas_.end() ? nullptr : &found->second;
}

const ClientEntry* Roster::client(ClientId id) const {
  const auto found = clients_.find(id);
  return found == clients_.end() ? nullptr : &found->second;
}

Roster initial_roster(const Digest& group, const Clients& clients) {
  Roster roster(group);
  for (const auto& [id, client] : initial_clients_of(clients)) roster.add_client(id, client);
  return roster;
}

}  // namespace breakwater
