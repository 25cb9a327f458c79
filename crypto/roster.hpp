// The roster: the public keys of the replicas and clients that may sign.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "crypto/clients.hpp"
#include "crypto/signer.hpp"

namespace breakwater {

// The public keys of one configuration and of the group's clients. A roster and its copies belong to one thread.
// Keys are never removed, because they verify old signatures.
class Roster {
 public:
  Roster() : Roster(Digest{}) {}
  // Makes the roster of the first configuration, which the group's id identifies.
  explicit Roster(Digest cluster) : group_(cluster), cluster_(cluster) {}

  void add_replica(ReplicaId id, PublicKey key) { replicas_[id] = key; }
  void add_client(ClientId id, ClientEntry entry) { clients_[id] = std::move(entry); }
  // Adds the keys of a client that was added or rotated later. All copies of this roster learn them.
  void learn_keys(ClientId id, const ClientEntry& entry);
  // Returns a copy with only the clients' keys, for the configuration whose digest is `name`.
  Roster without_replicas(const Digest& name) const;

  const Digest& cluster() const { return cluster_; }  // the digest that identifies the configuration; members sign it
  const Digest& group() const { return group_; }      // the group's id, which clients sign
  std::uint32_t replicas() const { return static_cast<std::uint32_t>(replicas_.size()); }
  std::set<ReplicaId> replica_ids() const;
  // Returns the signer's key, or null if it is unknown. The pointer is valid as long as the roster exists.
  const PublicKey* key_of(const Signatory& signer) const;
  // Returns the entry that add_client() was given, or null. Clients known only from learn_keys() have none.
  const ClientEntry* client(ClientId id) const;
  const Clients& clients() const { return clients_; }

 private:
  using Learned = std::map<std::pair<ClientId, KeyVersion>, PublicKey>;
  Digest group_, cluster_;
  std::map<ReplicaId, PublicKey> replicas_;
  Clients clients_;
  std::shared_ptr<Learned> learned_ = std::make_shared<Learned>();
};

// Returns a roster without replicas that knows only the first keys of the group's first clients.
Roster initial_roster(const Digest& group, const Clients& clients);

}  // namespace breakwater
