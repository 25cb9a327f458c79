// The normal case: pre-prepare, prepare and commit. OSDI '99, section 4.2.
#pragma once

#include "pbft/evidence/fault_detector.hpp"
#include "pbft/state/clock.hpp"
#include "pbft/voter.hpp"

namespace breakwater::pbft {

// The handlers get authenticated messages that have passed refusal(). They never change the view or the watermarks.
// Deviation: a slot holds a batch of requests where the paper has one request (TOCS 2002, section 5.1.2).
class NormalCase {
 public:
  NormalCase(const Config& config, const Clock& clock, Mode& mode, const ViewState& view, Decisions& decisions,
             SlotLog& log, FaultDetector& fault_detector, Voter& voter, Outbox& outbox)
      : config_(config),
        clock_(clock),
        mode_(mode),
        view_(view),
        decisions_(decisions),
        log_(log),
        fault_detector_(fault_detector),
        voter_(voter),
        outbox_(outbox) {}

  // These return why a message is not worth a signature check, or nothing.
  std::optional<RejectReason> refusal(const PrePrepare& m) const;
  std::optional<RejectReason> refusal(const Prepare& m) const;
  std::optional<RejectReason> refusal(const Commit& m) const;

  // The primary assigns the batch to slot `n`, if the Voter lets it.
  void propose(SequenceNumber n, BatchPtr batch);
  // Returns whether the proposal was accepted.
  bool on_pre_prepare(const PrePrepare& m);
  void on_prepare(const Prepare& m);
  void on_commit(const Commit& m);

  // Logs a proposal of the current view in a slot that has none, and votes on it. `batch` is null for a null request,
  // and for a proposal of a new-view whose body is missing.
  void accept(const SignedStatement& pre_prepare, BatchPtr batch);
  // Supplies the missing batch of the proposal in slot `n`. The caller guarantees that it has the proposal's digest.
  void add_body(SequenceNumber n, BatchPtr batch);
  // Marks a slot as decided. The caller guarantees a valid commit certificate of any view, for the batch's digest.
  void decide(Decision decision);
  // Casts the votes that this replica skipped while it was not allowed to sign.
  void resume_voting();

 private:
  std::optional<RejectReason> refusal_of_vote(const StatementMessage& m, const Slot::Votes Slot::* votes) const;
  bool is_timely(const Slot& slot) const;
  void vote(Slot& slot);
  void commit_if_prepared(Slot& slot);
  void decide_if_committed(const Slot& slot);

  const Config& config_;
  const Clock& clock_;
  Mode& mode_;
  const ViewState& view_;
  Decisions& decisions_;
  SlotLog& log_;
  FaultDetector& fault_detector_;
  Voter& voter_;
  Outbox& outbox_;
};

}  // namespace breakwater::pbft
