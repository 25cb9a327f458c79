// A group that has changed twice, and one chain message of every kind. The keys are fixed, and so are the bytes.
#pragma once

#include "core/assert.hpp"
#include "crypto/keys.hpp"
#include "replica/reconfig/messages.hpp"

namespace breakwater::samples {

inline SigningKey key_in(std::uint32_t configuration, ReplicaId id) {
  return SigningKey::from_seed(Seed{{static_cast<std::uint8_t>(configuration), static_cast<std::uint8_t>(id.value)}});
}

inline Configuration configuration(std::uint32_t number, const std::string& engine,
                                   const std::vector<std::uint32_t>& ids) {
  Configuration made;
  made.number = number;
  made.engine = engine;
  made.first = ReplicaId(ids.front());
  for (const std::uint32_t id : ids) {
    const PublicKey key = key_in(number, ReplicaId(id)).public_key();
    made.replicas[ReplicaId(id)] = {ReplicaId(id), "host-" + std::to_string(id), 1, 2, key, {key.bytes}};
  }
  return made;
}

inline Chain first_chain() { return {Digest{{7}}, configuration(1, "pbft", {0, 1, 2, 3})}; }

// Replica 4 takes the place of replica 0. Then the group shrinks and turns to Raft.
inline Chain chain() {
  Chain made = first_chain();
  for (const Configuration& next : {configuration(2, "pbft", {1, 2, 3, 4}), configuration(3, "raft", {1, 2, 4})}) {
    Reconfiguration reconfiguration{made.latest().name, SequenceNumber(100 * next.number), Digest{{8}}, next};
    for (const std::uint32_t id : {1u, 2u, 3u}) {
      reconfiguration.votes[id] = key_in(next.number - 1, ReplicaId(id)).sign(reconfiguration.statement(id).encode());
    }
    const auto added = made.add(reconfiguration);
    BW_ASSERT(added.has_value());
  }
  return made;
}

inline PublicKeys keys_of(std::uint8_t n) { return SecretKeys{{{n, 0, 1}}, {{n, 0, 2}}}.public_keys(); }

// A founder, a founder with its third key, and a later client that was revoked.
inline Clients clients() {
  const auto entry = [](std::uint8_t n, ClientRole role, const std::string& name, std::uint32_t version) {
    return ClientEntry{keys_of(n).key, role, name, keys_of(n).transport_key, KeyVersion(version)};
  };
  Clients made{{ClientId(0), entry(1, ClientRole::operator_role, "operator", 0)},
               {ClientId(1), entry(2, ClientRole::writer, "desk-1", 2)},
               {ClientId(2), entry(3, ClientRole::writer, "night-desk", 1)}};
  made.at(ClientId(1)).earlier = {keys_of(4), keys_of(5)};
  made.at(ClientId(2)).is_revoked = true;
  return made;
}

struct ChainSample {
  std::string name;  // also the name of its golden file
  ChainMessage::Body body;
};

inline std::vector<ChainSample> chain_samples() {
  const PlannedChange plan{Digest{{7}}, configuration(2, "pbft", {1, 2, 3, 4}), {ReplicaId(3)}};
  const PendingChanges pending_changes{{{ClientId(0), AddClient{"day-desk", ClientRole::writer, keys_of(6)}}}, plan};
  const Readiness ready{plan.digest(), SequenceNumber(9), Digest{{8}}, Signature{{1}}};
  const Snapshot checkpoint{SequenceNumber(128), to_bytes("slot"), Digest{{8}}};
  return {
      {"end_vote", EndVote{SequenceNumber(200), Digest{{9}}, Signature{{1}}}},
      {"chain_question", ChainRequest{Digest{{7}}}},
      {"chain_answer", ChainResponse{chain().reconfigurations(), 3}},
      {"catch_up_request", CatchUpRequest{SequenceNumber(128), 4096, false, 7, true}},
      {"catch_up_response", CatchUpResponse{SequenceNumber(130), true, checkpoint, SequenceNumber(128),
                                            std::vector{to_bytes("one"), to_bytes("two")}}},
      {"group_question", GroupQuery{false, true}},
      {"group_report", GroupReport{Digest{{7}},
                                   true,
                                   1,
                                   SequenceNumber(10),
                                   pending_changes,
                                   clients(),
                                   keys_of(7),
                                   ready,
                                   "no port",
                                   {},
                                   {{ReplicaId(4), 9}}}},
  };
}

}  // namespace breakwater::samples
