// Stores of a group that changes, built by hand with real signatures, for the offline readers to examine.
#pragma once

#include <deque>

#include "raft/entry.hpp"
#include "replica/leaf_keys.hpp"
#include "replica/reconfig/membership/past_memberships.hpp"
#include "replica/superseded_history.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/audit_rig.hpp"

namespace breakwater::audit::testing {

inline SigningKey member_key(std::uint32_t configuration, std::uint32_t id) {
  return SigningKey::from_seed(seed_of(static_cast<std::uint8_t>(3 + configuration), id));
}

// Replicas 0 to 3, with a checkpoint every four slots.
inline Configuration configuration_of(std::uint32_t number, const std::string& engine) {
  Configuration made;
  made.number = number;
  made.engine = engine;
  made.protocol.checkpoint_interval = 4;
  made.protocol.log_window = 8;
  for (std::uint32_t id = 0; id < kReplicas; ++id) {
    const PublicKey key = member_key(number, id).public_key();
    made.replicas[ReplicaId(id)] = {ReplicaId(id), "host-" + std::to_string(id), 1, 2, key, {key.bytes}};
  }
  return made;
}

inline SignedStatement signed_in(const ChainEntry& chain_entry, std::uint32_t id, Statement statement) {
  statement.signer = {SignerRole::replica, id};
  return {statement, member_key(chain_entry.configuration.number, id).sign(statement.encode())};
}

inline Certificate certified_in(const ChainEntry& chain_entry, StatementKind kind, SequenceNumber n,
                                const Digest& digest, const std::vector<std::uint32_t>& signers = kQuorum) {
  Certificate out{without_signer({kind, chain_entry.name, {}, {}, n, digest}), {}};
  for (const std::uint32_t id : signers)
    out.entries.push_back({ReplicaId(id), signed_in(chain_entry, id, out.statement).signature});
  return out;
}

inline pbft::Evidence contradiction_in(const ChainEntry& chain_entry, std::uint32_t id) {
  const auto prepare = [&](std::uint8_t digest) {
    return signed_in(chain_entry, id,
                     {StatementKind::prepare, chain_entry.name, {}, {}, chain_entry.base.next(), Digest{{digest}}});
  };
  return pbft::contradiction(prepare(1), prepare(2), {}).value();
}

// Returns the archive's record of a slot that `chain_entry` decided, even beyond its end.
inline Bytes archived_in(const ChainEntry& chain_entry, SequenceNumber n, const BatchPtr& batch,
                         const std::vector<std::uint32_t>& signers = kQuorum) {
  if (!chain_entry.configuration.descriptor().signs) return raft::encode_archived({n, {ViewNumber(1), batch}});
  const Digest digest = batch == nullptr ? kNullDigest : batch->digest;
  return pbft::encode_archived(certified_in(chain_entry, StatementKind::commit, n, digest, signers), batch);
}

// Slot 1 opens suites C-1 and C-2 of voyage V. Each store's own application is the state of that replica.
struct ChangingGroup {
  explicit ChangingGroup(const std::string& engine) : first(keys.cluster, configuration_of(1, engine)), chain(first) {
    for (std::uint32_t id = 0; id < kReplicas; ++id) {
      present[id] = &replica_stores.emplace_back(keys, id);
      present[id]->application.enter(chain.latest());
    }
    decide(AuditRig::batch(1, {keys.request(kOperator, 1, booking::Open{"V", "C", 2, {}})}));
  }

  ReplicaStore& operator[](std::uint32_t id) { return *present.at(id); }
  static void write(ReplicaStore& replica_store, const Record& record) {
    BOOST_REQUIRE(replica_store.store.commit({&record, 1}));
  }
  static void keep_checkpoint(ReplicaStore& replica_store, SequenceNumber n) {
    std::vector<Record> leaves = replica_store.application.take_unsaved();
    BOOST_REQUIRE(replica_store.store.commit_sealed(leaves));
    replica_store.keep_root(n.value, replica_store.application.root());
    replica_store.put(Table::meta, to_bytes("checkpoint"), Writer().u64(n.value).take());
  }
  void execute(std::uint32_t id, const ChainEntry& chain_entry, SequenceNumber n, const BatchPtr& batch,
               const std::vector<std::uint32_t>& signers = kQuorum) {
    ReplicaStore& replica_store = (*this)[id];
    replica_store.put(Table::archive, sequence_key(n), archived_in(chain_entry, n, batch, signers));
    replica_store.application.apply({n, {}, batch, false});
    if (n.value % 4 == 0) keep_checkpoint(replica_store, n);
  }
  // The replicas that are `up` decide the next slot.
  void decide(const BatchPtr& batch = nullptr) {
    last = last.next();
    for (const std::uint32_t id : up) execute(id, chain.latest(), last, batch);
  }
  void decide_up_to(std::uint64_t n) {
    while (last.value < n) decide();
  }
  BatchPtr sale(ClientId client, std::uint64_t booking) const {
    return AuditRig::batch(
        2, {keys.request(client, booking, booking::Reserve{{{"V"}, "C-1", std::nullopt}, std::to_string(booking)})});
  }

  // Returns a certified reconfiguration at the last slot, with the state of replica 0.
  Reconfiguration reconfiguration_to(const std::string& engine) {
    const ChainEntry& chain_entry = chain.latest();
    Reconfiguration reconfiguration{chain_entry.name, last, (*this)[0].application.root(),
                                    configuration_of(chain_entry.configuration.number + 1, engine)};
    for (const std::uint32_t id : kQuorum) {
      reconfiguration.votes[id] =
          member_key(chain_entry.configuration.number, id).sign(reconfiguration.statement(id).encode());
    }
    return reconfiguration;
  }
  void enter_next(const Reconfiguration& reconfiguration) {
    const auto added = chain.add(reconfiguration);
    BOOST_REQUIRE(added.has_value(), (added ? "" : added.error()));
    for (const std::uint32_t id : up) {
      keep_checkpoint((*this)[id], last);
      record_membership(id, 1);
    }
  }
  void change_to(const std::string& engine) { enter_next(reconfiguration_to(engine)); }
  void record_membership(std::uint32_t id, std::uint64_t votes_from) {
    const MembershipRecord before = membership_of((*this)[id].store).value();
    if (before.votes && chain.named(before.chain_entry)->base.value + 1 >= votes_from)
      write((*this)[id], voted_in_record(before.chain_entry));
    for (const Reconfiguration& reconfiguration : chain.reconfigurations())
      write((*this)[id], reconfiguration_record(reconfiguration));
    write((*this)[id], membership_record({chain.latest().name, true, SequenceNumber(votes_from)}));
    (*this)[id].application.enter(chain.latest());
  }
  // The replica takes the state of replica 0, which must be at a checkpoint.
  void install_state(std::uint32_t id, std::uint64_t votes_from) {
    ReplicaStore& replica_store = (*this)[id];
    replica_store.application.clear();
    BOOST_REQUIRE((*this)[0].store.scan(Table::leaves, {}, [&](ByteView key, ByteView value) {
      return replica_store.application.load(leaf_key(key), value);
    }));
    BOOST_REQUIRE(replica_store.application.finish_loading());
    replica_store.forget_roots();
    keep_checkpoint(replica_store, last);
    write(replica_store, installed_checkpoints_record({last}));
    write(replica_store, installed_states_record({{last, replica_store.application.root()}}));
    if (const ChainEntry& chain_entry = chain.latest();
        !chain_entry.configuration.descriptor().signs && last > chain_entry.base) {  // for its term
      replica_store.put(Table::archive, sequence_key(last),
                        (*this)[0].store.get(Table::archive, sequence_key(last))->value());
    }
    record_membership(id, votes_from);
    up.insert(id);
  }
  // The replica loses its store, and begins again at the latest reconfiguration.
  void replace(std::uint32_t id) {
    present[id] = &replica_stores.emplace_back(keys, id);
    install_state(id, last.value + 1);
  }

  // The reader trusts `trusted`, and learns the rest from the stores.
  AuditedGroup group(Chain trusted) const {
    for (const auto& [id, replica_store] : present) follow_reconfigurations_in(replica_store->store, trusted);
    return {std::move(trusted), keys.roster.clients()};
  }
  Report run_audit(const Chain& trusted) const {
    std::map<ReplicaId, AuditedStore> stores;
    for (const auto& [id, replica_store] : present) stores[ReplicaId(id)] = &replica_store->store;
    return audit::run_audit(group(trusted), stores, [](auto, auto) {});
  }
  Report run_audit() const { return run_audit(first); }

  Keys keys;
  const Chain first;
  Chain chain;
  std::deque<ReplicaStore> replica_stores;
  std::map<std::uint32_t, ReplicaStore*> present;
  std::set<std::uint32_t> up = {0, 1, 2, 3};
  SequenceNumber last;
};

}  // namespace breakwater::audit::testing
