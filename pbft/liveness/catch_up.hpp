// A replica that lacks decided slots, batches or a new-view asks one peer at a time, its donor (core/engine/pull.hpp).
// The request is a status message with a byte limit in Status::window. The donor's next status ends the answer.
#pragma once

#include "core/engine/pull.hpp"
#include "pbft/liveness/flow_control.hpp"
#include "pbft/liveness/state_fetch.hpp"

namespace breakwater::pbft {

class CatchUp {
 public:
  CatchUp(const Config& config, const Clock& clock, const Mode& mode, const ViewState& view, const Decisions& decisions,
          const SlotLog& log, NormalCase& normal_case, const Peers& peers, const EarlyProposals& early,
          const StateFetch& state_fetch)
      : config_(config),
        clock_(clock),
        mode_(mode),
        view_(view),
        decisions_(decisions),
        log_(log),
        normal_case_(normal_case),
        peers_(peers),
        early_(early),
        state_fetch_(state_fetch) {}

  // --- asking

  // Returns the donor to ask now, if any.
  std::optional<ReplicaId> tick();
  // Notes that the status with this number is a request to `donor`. Returns how many bytes to ask for.
  std::uint32_t ask(ReplicaId donor, std::uint64_t status_number) { return pull_.ask(donor, status_number); }
  std::vector<Digest> wanted_batches() const;
  bool is_waiting() const { return pull_.is_waiting(); }

  // --- answers

  // These return why a message is not worth a signature check, or nothing.
  std::optional<RejectReason> refusal(const BatchBody& m) const;
  std::optional<RejectReason> refusal(const DecidedSlot& m) const;
  // Wraps a fetched batch in the proposal that this replica knows from a vote, so that it is checked as a proposal.
  // Returns null if no slot wants the batch, or if a new-view repeats it, since a prepared certificate then vouches.
  MessagePtr as_proposal(const BatchBody& m) const;
  void on_batch_body(const BatchBody& m);
  // A commit certificate of any view decides its slot. If this replica has sent a view-change, that stays as it is.
  void on_decided_slot(const DecidedSlot& m);
  void on_status(const Status& m) { pull_.answered(m.sender(), m.echo); }

 private:
  std::vector<ReplicaId> donor_candidates() const;
  bool is_withheld(SequenceNumber n, const Slot& slot) const;
  static bool repeats_without_body(const Slot& slot, const BatchPtr& batch);

  const Config& config_;
  const Clock& clock_;
  const Mode& mode_;
  const ViewState& view_;
  const Decisions& decisions_;
  const SlotLog& log_;
  NormalCase& normal_case_;
  const Peers& peers_;
  const EarlyProposals& early_;
  const StateFetch& state_fetch_;
  Pull pull_;                       // its request numbers are those of this replica's statuses
  std::uint64_t next_pull_at_ = 0;  // no donor is asked before this tick
  SequenceNumber accounted_for_;    // slots up to here were counted at the last tick, or came from a donor
};

}  // namespace breakwater::pbft
