// Checkpoints and garbage collection. OSDI '99, section 4.3.
#pragma once

#include <map>

#include "pbft/evidence/fault_detector.hpp"
#include "pbft/state/archive.hpp"
#include "pbft/voter.hpp"

namespace breakwater::pbft {

// The handlers get messages that have passed refusal(), and whose signatures are valid. Every method that is not const
// may move the watermarks, so its caller must hold no Slot&.
class Checkpoints {
 public:
  Checkpoints(const Config& config, Mode& mode, const Decisions& decisions, SlotLog& log, Archive& archive,
              OwnCheckpoints& own_checkpoints, FaultDetector& fault_detector, Voter& voter, Outbox& outbox)
      : config_(config),
        mode_(mode),
        decisions_(decisions),
        log_(log),
        archive_(archive),
        own_checkpoints_(own_checkpoints),
        fault_detector_(fault_detector),
        voter_(voter),
        outbox_(outbox) {}

  // These return why a message is not worth a signature check, or nothing.
  std::optional<RejectReason> refusal(const Checkpoint& m) const;
  std::optional<RejectReason> refusal(const StableCheckpoint& m) const;

  // Signs and sends this replica's checkpoint: `root` is the Merkle root of its state after slot `n`.
  void take_checkpoint(SequenceNumber n, const Digest& root);
  void on_checkpoint(const Checkpoint& m);
  void on_stable_checkpoint(const StableCheckpoint& m);
  // Moves the low watermark up to a checkpoint. The caller guarantees a valid certificate of one above that watermark.
  void make_stable(const Certificate& certificate);
  // Quarantines this replica (it stops voting) if its state's root differs from that of the stable checkpoint.
  void reconcile_with_stable();
  // Signs the checkpoints that this replica took while it was not allowed to sign.
  void resume_voting();

  // Returns the lowest checkpoint above `n`, between the watermarks, whose root f+1 replicas have signed.
  std::optional<Statement> weakly_certified_above(SequenceNumber n) const;
  // Returns the votes of one peer on checkpoints above `n`.
  std::vector<SignedStatement> votes_of(ReplicaId peer, SequenceNumber above) const;
  std::vector<ResourceUsage> resource_usage() const;

 private:
  bool is_near(SequenceNumber n) const { return n == log_.low_watermark() || log_.is_between_watermarks(n); }
  Slot::Votes votes_on(SequenceNumber n) const;
  std::optional<Certificate> certificate_of(SequenceNumber n, std::size_t signers) const;
  void make_stable_if_certified(SequenceNumber n);

  const Config& config_;
  Mode& mode_;
  const Decisions& decisions_;
  SlotLog& log_;
  Archive& archive_;
  OwnCheckpoints& own_checkpoints_;
  FaultDetector& fault_detector_;
  Voter& voter_;
  Outbox& outbox_;
  // The peers' votes between the watermarks. The votes on the stable checkpoint are kept, because a late vote that
  // contradicts one still convicts its signer.
  std::map<SequenceNumber, Slot::Votes> near_votes_;
  // Each peer's highest vote above the high watermark. That is enough to see a quorum far ahead.
  Slot::Votes far_votes_;
};

}  // namespace breakwater::pbft
