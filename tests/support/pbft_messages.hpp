// Makes the signed messages of any replica of a small PBFT group.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "lab/sim/crypto/fake_crypto.hpp"
#include "pbft/validation.hpp"

namespace breakwater::testing {

using namespace pbft;

class PbftMessages {
 public:
  static constexpr std::uint64_t kNowUs = 1'700'000'000'000'000;

  PbftMessages(std::uint32_t self, const Quorums& quorums) : crypto_(hash("engine rig", {})) {
    config.quorums = quorums;
    config.self = ReplicaId(self);
    config.cluster = hash("engine rig", {});
    config.checkpoint_interval = 8;
    config.log_window = 32;
  }

  Config config;  // of the replica under test
  const sim::FakeCrypto& crypto() const { return crypto_; }

  SignedStatement sign(StatementKind kind, std::uint32_t signer, std::uint64_t view, std::uint64_t sequence,
                       const Digest& digest) const {
    const Signatory who = config.signatory(ReplicaId(signer));
    const Statement s{kind, config.cluster, who, ViewNumber(view), SequenceNumber(sequence), digest};
    return {s, crypto_.sign(s)};
  }
  RequestPtr request(std::uint32_t client, std::uint64_t number, const std::string& text = "command") const {
    Request r = make_request(ClientId(client), RequestNumber(number), encode_commands({to_bytes(text)}), {});
    r.signature = crypto_.sign(request_statement(config.cluster, r));
    return std::make_shared<const Request>(std::move(r));
  }
  BatchPtr batch(std::uint64_t number, std::uint64_t time_us = kNowUs) const {
    return make_batch(AgreedTime(time_us), {request(1, number)});
  }
  std::uint32_t primary(std::uint64_t view) const { return config.primary_of(ViewNumber(view)).value; }
  SignedStatement proposal(std::uint64_t view, std::uint64_t sequence, const Digest& digest) const {
    return sign(StatementKind::pre_prepare, primary(view), view, sequence, digest);
  }
  std::shared_ptr<PrePrepare> pre_prepare(std::uint64_t view, std::uint64_t sequence, BatchPtr b) const {
    return std::make_shared<PrePrepare>(proposal(view, sequence, b->digest), b);
  }
  std::shared_ptr<Prepare> prepare(std::uint32_t signer, std::uint64_t view, std::uint64_t sequence,
                                   const Digest& digest) const {
    const SignedStatement answered = proposal(view, sequence, digest);
    return std::make_shared<Prepare>(sign(StatementKind::prepare, signer, view, sequence, digest),
                                     answered.statement.signer, answered.signature);
  }
  std::shared_ptr<Commit> commit(std::uint32_t signer, std::uint64_t view, std::uint64_t sequence,
                                 const Digest& digest) const {
    return std::make_shared<Commit>(sign(StatementKind::commit, signer, view, sequence, digest));
  }
  std::shared_ptr<Checkpoint> checkpoint(std::uint32_t signer, std::uint64_t sequence, const Digest& root) const {
    return std::make_shared<Checkpoint>(sign(StatementKind::checkpoint, signer, 0, sequence, root));
  }
  Certificate certificate(StatementKind kind, const std::vector<std::uint32_t>& signers, std::uint64_t view,
                          std::uint64_t sequence, const Digest& digest) const {
    Certificate c{without_signer(sign(kind, 0, view, sequence, digest).statement), {}};
    for (const std::uint32_t signer : signers) {
      const SignedStatement vote = sign(kind, signer, view, sequence, digest);
      c.entries.push_back({ReplicaId(signer), vote.signature});
    }
    return c;
  }
  PreparedCertificate prepared(std::uint64_t view, std::uint64_t sequence, const Digest& digest,
                               const std::vector<std::uint32_t>& backups) const {
    return {proposal(view, sequence, digest), certificate(StatementKind::prepare, backups, view, sequence, digest)};
  }
  std::shared_ptr<ViewChange> view_change(std::uint32_t signer, std::uint64_t view, std::uint64_t low = 0,
                                          ViewChange::Body body = {}) const {
    Bytes encoded = encode_body(body);
    const Digest digest = view_change_body_digest(encoded);
    return std::make_shared<ViewChange>(sign(StatementKind::view_change, signer, view, low, digest), std::move(body),
                                        std::move(encoded));
  }
  std::shared_ptr<NewView> new_view(std::uint64_t view, NewView::Body body, std::uint64_t min_s = 0) const {
    Bytes encoded = encode_body(body);
    const Digest digest = new_view_body_digest(encoded);
    return std::make_shared<NewView>(sign(StatementKind::new_view, primary(view), view, min_s, digest), std::move(body),
                                     std::move(encoded));
  }
  // The new-view that a correct primary builds from these view-changes.
  std::shared_ptr<NewView> honest_new_view(std::uint64_t view, std::vector<ViewChangePtr> view_changes) const {
    const NewViewPlan plan = plan_new_view(view_changes);
    NewView::Body body{std::move(view_changes), {}};
    for (std::size_t i = 0; i < plan.digests.size(); ++i) {
      body.pre_prepares.push_back(proposal(view, plan.min_s.value + 1 + i, plan.digests[i]));
    }
    return new_view(view, std::move(body), plan.min_s.value);
  }
  std::shared_ptr<DecidedSlot> decided(std::uint32_t from, std::uint64_t view, std::uint64_t sequence,
                                       BatchPtr b) const {
    std::vector<std::uint32_t> signers;
    for (const ReplicaId id : config.quorums.ids()) signers.push_back(id.value);
    signers.resize(config.quorums.quorum);
    return std::make_shared<DecidedSlot>(ReplicaId(from),
                                         certificate(StatementKind::commit, signers, view, sequence, b->digest), b);
  }
  Digest root_of(SequenceNumber sequence) const { return hash("root", as_bytes(std::to_string(sequence.value))); }

 private:
  sim::FakeCrypto crypto_;
};

}  // namespace breakwater::testing
