// The additional invariants of PBFT: certificates are valid, and no correct replica contradicts itself.
#pragma once

#include "lab/sim/cluster/cluster.hpp"
#include "lab/sim/oracles/oracles.hpp"

namespace breakwater::sim {

// The simulated cluster `world` must outlive this object. One thread.
class PbftOracles final : public Oracles {
 public:
  // The quorum is computed here from the paper's definition, and not taken from the code under test.
  PbftOracles(const Cluster& world, const ChainEntry& chain_entry);

  void reads_clock(AgreedTime wall_clock) override { latest_clock_ = std::max(latest_clock_, wall_clock); }
  void executed(ReplicaId id, const Committed& slot, const std::vector<Application::Answer>& answers) override;
  void sent_message(ReplicaId id, std::optional<ReplicaId> to, const Message& message) override;
  void has_signed(ReplicaId id, const Statement& statement) override;
  void wrote(ReplicaId id, const Record& record) override;
  void convicted(ReplicaId id, const Conviction& conviction) override;

 private:
  void check_certificate(ReplicaId id, const Certificate& commits);

  std::set<ReplicaId> members_;
  std::size_t quorum_;
  Digest cluster_;
  const Cluster& world_;

  // Maps (signer, kind, view, sequence) to the only digest that a correct replica may sign for that key. The view or
  // sequence is zero for kinds of statement that are not made once per view or once per slot.
  std::map<std::tuple<Signatory, StatementKind, ViewNumber, SequenceNumber>, Digest> signed_digests_;
  std::map<Signatory, ViewNumber> asked_for_;  // each signer's highest requested view; it must not vote below that
  std::map<SequenceNumber, Digest> checkpoints_;
  AgreedTime latest_clock_;  // the latest time on any correct replica's clock
};

}  // namespace breakwater::sim
