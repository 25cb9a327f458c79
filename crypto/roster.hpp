// Who may sign, and with which key.
#pragma once

#include <map>
#include <set>

#include "crypto/signer.hpp"
#include "replication/state_machine.hpp"

namespace breakwater {

struct ClientEntry {
  PublicKey key;
  ClientRole role;
};

// The public keys of one cluster. Any thread may read a roster that nobody changes.
class Roster {
 public:
  Roster() = default;
  explicit Roster(Digest cluster) : cluster_(cluster) {}

  void add_replica(ReplicaId id, PublicKey key) { replicas_[id] = key; }
  void add_client(ClientId id, ClientEntry entry) { clients_[id] = entry; }

  const Digest& cluster() const { return cluster_; }
  std::uint32_t replicas() const { return static_cast<std::uint32_t>(replicas_.size()); }
  std::set<ReplicaId> replica_ids() const;
  // Both return null for a stranger. The pointers are valid as long as the roster exists.
  const PublicKey* key_of(const Signatory& signer) const;
  const ClientEntry* client(ClientId id) const;

 private:
  Digest cluster_;
  std::map<ReplicaId, PublicKey> replicas_;
  std::map<ClientId, ClientEntry> clients_;
};

}  // namespace breakwater
