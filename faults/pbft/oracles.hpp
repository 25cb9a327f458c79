// The additional invariants of PBFT: certificates are valid, and no correct replica contradicts itself.
#pragma once

#include "crypto/certificate.hpp"
#include "crypto/signer.hpp"
#include "faults/sim/oracles/oracles.hpp"

namespace breakwater::sim {

// `checker` must outlive it. One thread.
class PbftOracles final : public Oracles {
 public:
  // `replicas`: n. Quorums are computed here, from the paper's definition.
  PbftOracles(std::uint32_t replicas, Digest cluster, const SignatureChecker& checker,
              std::function<bool(ReplicaId)> is_byzantine);
  // For members that are not numbered from 0.
  void expect_members(std::set<ReplicaId> ids) { members_ = std::move(ids); }

  void reads_clock(AgreedTime wall_clock) override { latest_clock_ = std::max(latest_clock_, wall_clock); }
  void executed(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers) override;
  void sent_message(ReplicaId id, std::optional<ReplicaId> to, const Message& message) override;
  void has_signed(ReplicaId id, const Statement& statement) override;
  void wrote(ReplicaId id, const Record& record) override;
  void convicted(ReplicaId id, const pbft::Conviction& conviction) override;

 private:
  void check_certificate(ReplicaId id, const Certificate& commits);
  void archived(ReplicaId id, ByteView record);

  std::set<ReplicaId> members_;
  std::size_t quorum_;
  Digest cluster_;
  const SignatureChecker& checker_;
  std::function<bool(ReplicaId)> is_byzantine_;

  // Maps (signer, kind, view, sequence) to the only digest that a correct replica may sign for it.
  // The view or sequence is zero if the promise of that kind of statement does not depend on it.
  std::map<std::tuple<Signatory, StatementKind, ViewNumber, SequenceNumber>, Digest> signed_digests_;
  std::map<Signatory, ViewNumber> asked_for_;  // each signer's highest requested view; it must not vote below that
  std::map<SequenceNumber, Digest> checkpoints_;
  AgreedTime latest_clock_;  // that any correct replica has read
};

}  // namespace breakwater::sim
