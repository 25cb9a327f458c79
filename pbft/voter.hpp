// The only part that signs. Its methods are the actions of docs/design/spec/pbft.py, under the same names. Each checks
// the guards on this replica's own state, and does nothing if one is false. Otherwise it signs, writes its promise to
// the journal, and sends the message after the sync. Only a proposal leaves earlier.
#pragma once

#include "crypto/signer.hpp"
#include "pbft/state/mode.hpp"
#include "pbft/state/own_checkpoints.hpp"

namespace breakwater::pbft {

// The other parts choose when to act. They guarantee that certificates and new-views are valid, and that a slot
// accepts one proposal in each view. `signer` must outlive it.
class Voter {
 public:
  Voter(const Config& config, Signer& signer, const Mode& mode, ViewState& view, SlotLog& log,
        OwnCheckpoints& own_checkpoints, Outbox& outbox)
      : config_(config),
        signer_(signer),
        mode_(mode),
        view_(view),
        log_(log),
        own_checkpoints_(own_checkpoints),
        outbox_(outbox) {}

  // --- the normal case (OSDI '99, section 4.2)

  // Signs and sends a proposal. Returns it for the caller to log, or null if this replica may not propose in slot `n`.
  std::shared_ptr<const PrePrepare> propose(SequenceNumber n, BatchPtr batch);
  // These two vote for the slot's accepted proposal. They return whether they did.
  bool prepare(Slot& slot);
  bool commit(Slot& slot, PreparedCertificate certificate);

  // --- checkpoints (section 4.3)

  // Signs and sends a checkpoint. A replica that may not sign now keeps the root, and signs it at a later call.
  void checkpoint(SequenceNumber n, const Digest& root);

  // --- the view change (section 4.4)

  // Leaves the current view, and signs and sends a view-change. Returns that message, or null if it may not be signed.
  ViewChangePtr ask_for_view(ViewNumber view);
  // Enters the view of a new-view that the caller has validated. Returns whether it did.
  bool enter_view(NewViewPtr new_view);
  // Builds, sends and enters its own new-view. The caller guarantees valid view-changes of this view, in signer order.
  bool send_new_view(std::vector<ViewChangePtr> view_changes);

  // --- the journal

  // Restores the view from the journal. A restarted primary does not know what it has proposed, so it must resign.
  void restart(const journal::View& entry);
  // Call when all records so far are on disk.
  void note_persisted();
  // For fault injection only, before the first input: lets a Byzantine primary keep its view after a restart.
  void skip_resignation();

  // --- queries

  bool may_propose() const;
  bool may_enter(ViewNumber view) const { return !mode_.needs_repair() && view_.has_yet_to_enter(view); }
  // The first slot that this replica, as the primary, has not used in this view.
  SequenceNumber first_unused() const { return last_used_.next(); }
  bool must_resign() const { return view_record_ == ViewRecord::resigned; }

 private:
  // Whether the current view is on disk. A proposal is sent before it is durable, so the store must first show that
  // this replica is the primary (docs/design/pbft.md, "A proposal leaves before its transaction").
  //
  //   unrecorded -> recording   at its first proposal in view 0
  //   any        -> recording   when the view changes
  //   recording  -> recorded    when that transaction is on disk
  //   (restart)  -> resigned    if it was the primary; otherwise recorded
  enum class ViewRecord : std::uint8_t { unrecorded, recording, recorded, resigned };

  void record_view();
  bool may_vote_in(ViewNumber view) const;
  SignedStatement sign(StatementKind kind, ViewNumber view, SequenceNumber n, const Digest& digest);
  void send_after_persist(MessagePtr message);

  const Config& config_;
  Signer& signer_;
  const Mode& mode_;
  ViewState& view_;
  SlotLog& log_;
  OwnCheckpoints& own_checkpoints_;
  Outbox& outbox_;
  ViewRecord view_record_ = ViewRecord::unrecorded;
  SequenceNumber last_used_;       // the highest slot proposed in this view, by this replica or in the new-view
  ViewChangePtr own_view_change_;  // this replica's latest view-change, or null; never for a view above the current one
};

}  // namespace breakwater::pbft
