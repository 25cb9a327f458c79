// The view change. OSDI '99, section 4.4, with certificates instead of the MAC variant's Q set and acknowledgements.
#pragma once

#include <map>

#include "pbft/checkpoints.hpp"
#include "pbft/normal_case.hpp"
#include "pbft/state/view_change_log.hpp"

namespace breakwater::pbft {

// Carries out the steps by which a replica leaves and enters views. The Pacemaker decides when to leave.
class ViewChangeProtocol {
 public:
  ViewChangeProtocol(const Config& config, Mode& mode, const ViewState& view, const SlotLog& log,
                     ViewChangeLog& view_change_log, FaultDetector& fault_detector, Voter& voter,
                     NormalCase& normal_case, Checkpoints& checkpoints, Outbox& outbox)
      : config_(config),
        mode_(mode),
        view_(view),
        log_(log),
        view_change_log_(view_change_log),
        fault_detector_(fault_detector),
        voter_(voter),
        normal_case_(normal_case),
        checkpoints_(checkpoints),
        outbox_(outbox) {}

  // --- Handlers. They get messages that were not refused, and whose signatures are valid. They never change the view.

  // These return why a message is not worth a signature check, or nothing. The first takes a ViewChange or its header.
  std::optional<RejectReason> refusal_of_view_change(const StatementMessage& m) const;
  std::optional<RejectReason> refusal(const NewView& m) const;
  void on_view_change_header(const ViewChangeHeader& m);
  void on_view_change(ViewChangePtr m);
  // Keeps a valid new-view for take_new_view().
  void on_new_view(NewViewPtr m);

  // --- These change the view, which ends the proposals of all slots. So the caller must hold no Slot&.

  // Returns the new-view that has arrived since the last call, if this replica may enter it, or null.
  NewViewPtr take_new_view() { return std::exchange(received_, nullptr); }
  void ask_for_view(ViewNumber next);
  void enter_view(NewViewPtr new_view);
  // Begins the current view if this replica is its primary, and has a quorum of view-changes. Returns whether it did.
  // Until `is_late`, it may wait for more view-changes, to leave out a replica that withheld a batch.
  bool lead_view(bool is_late);

  // --- The O set: the proposals that a new-view repeats from earlier views

  // Logs and votes on the proposals of the O set above slot `n` that are in the log window, and not adopted yet.
  void adopt_proposals_above(SequenceNumber n);
  // Call when the current view decides a slot. No missing batch blocks the view then, so it clears owed_body_in_.
  void note_progress() { owed_body_in_.clear(); }

 private:
  bool report_if_contradicting(const StatementMessage& view_change);
  std::vector<ViewChangePtr> choose_quorum(bool is_late) const;
  void adopt_new_view();
  void adopt(const SignedStatement& pre_prepare);
  void note_missing_bodies();

  const Config& config_;
  Mode& mode_;
  const ViewState& view_;
  const SlotLog& log_;
  ViewChangeLog& view_change_log_;
  FaultDetector& fault_detector_;
  Voter& voter_;
  NormalCase& normal_case_;
  Checkpoints& checkpoints_;
  Outbox& outbox_;
  NewViewPtr received_;  // valid; null between two inputs
  // For each peer, the last view in which its view-change showed a batch as prepared that this replica lacked.
  std::map<ReplicaId, ViewNumber> owed_body_in_;
};

}  // namespace breakwater::pbft
