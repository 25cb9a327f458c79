// Answers a peer's status message by resending what the peer lacks, because the transport may drop any message. Each
// replica resends its own votes. Only the donor that the peer has chosen sends batches and slots (catch_up.hpp).
#pragma once

#include "pbft/liveness/rollback_detector.hpp"
#include "pbft/liveness/status_exchange.hpp"

namespace breakwater::pbft {

// It only sends messages that other parts hold, and never signs anything.
class Retransmitter {
 public:
  Retransmitter(const Config& config, const Clock& clock, const Mode& mode, const ViewState& view,
                const Decisions& decisions, const SlotLog& log, const Archive& archive,
                const OwnCheckpoints& own_checkpoints, const ViewChangeLog& view_change_log,
                const FaultDetector& fault_detector, const RollbackDetector& rollback, const Pacemaker& pacemaker,
                StatusExchange& statuses, Outbox& outbox)
      : config_(config),
        clock_(clock),
        mode_(mode),
        view_(view),
        decisions_(decisions),
        log_(log),
        archive_(archive),
        own_checkpoints_(own_checkpoints),
        view_change_log_(view_change_log),
        fault_detector_(fault_detector),
        rollback_(rollback),
        pacemaker_(pacemaker),
        statuses_(statuses),
        outbox_(outbox) {}

  void tick() { quota_.tick(); }
  // `has_come_back` is what Peers::record() has returned.
  void on_status(const Status& m, bool has_come_back);

 private:
  // What was sent to one peer. The first two fields are numbers of this replica's status messages.
  struct Sent {
    std::uint64_t before_retransmission = 0;     // the last status before the latest retransmission to the peer
    std::optional<std::uint64_t> before_return;  // the last status before the peer came back, until evidence is resent
    ViewNumber view_change_repeated;  // the last view whose primary was this peer, and got our view-change again
  };

  void resend_view_changes(const Status& m, Sent& sent);
  void resend_checkpoints(const Status& m);
  void resend_slots(const Status& m);
  void resend_evidence(const Status& m, Sent& sent);
  void donate(const Status& m);
  void forward(MessagePtr message, ReplicaId to);
  void send(MessagePtr message, ReplicaId to);

  const Config& config_;
  const Clock& clock_;
  const Mode& mode_;
  const ViewState& view_;
  const Decisions& decisions_;
  const SlotLog& log_;
  const Archive& archive_;
  const OwnCheckpoints& own_checkpoints_;
  const ViewChangeLog& view_change_log_;
  const FaultDetector& fault_detector_;
  const RollbackDetector& rollback_;
  const Pacemaker& pacemaker_;
  StatusExchange& statuses_;
  Outbox& outbox_;
  std::map<ReplicaId, Sent> sent_;  // for the other members
  DonorQuota quota_;                // every message that this part sends is charged to its receiver
};

}  // namespace breakwater::pbft
