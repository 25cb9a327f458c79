// Detects a store that was restored from an old copy, and so lacks statements that the replica has signed. Peers send
// those statements back as proof. This is best effort: docs/design/threats.md lists the cases that it misses.
#pragma once

#include "pbft/checkpoints.hpp"
#include "pbft/liveness/peers.hpp"
#include "pbft/state/view_change_log.hpp"

namespace breakwater::pbft {

class RollbackDetector {
 public:
  RollbackDetector(const Config& config, const Recovered& recovered, const Clock& clock, Mode& mode,
                   const ViewState& view, const Decisions& decisions, const SlotLog& log,
                   const OwnCheckpoints& own_checkpoints, const ViewChangeLog& view_change_log,
                   const Checkpoints& checkpoints, const Peers& peers);

  // Whether the check has ended: the peers have had time since the start to send statements back. It then stays true.
  bool is_over() const;

  // For a message in this replica's own name: returns why to drop it, unless it is a statement that the store lacks.
  std::optional<RejectReason> refusal(const PbftMessage& m) const;
  void on_own_statement(const StatementMessage& m);
  // Returns the statements that the sender of this status has signed, but that its status shows it has forgotten.
  std::vector<MessagePtr> statements_to_return(const Status& m) const;

 private:
  bool is_on() const { return config_.rollback_detection_ticks > 0; }
  bool is_missing_from_store(const Statement& s) const;

  const Config& config_;
  const Clock& clock_;
  Mode& mode_;
  const ViewState& view_;
  const Decisions& decisions_;
  const SlotLog& log_;
  const OwnCheckpoints& own_checkpoints_;
  const ViewChangeLog& view_change_log_;
  const Checkpoints& checkpoints_;
  const Peers& peers_;
  const bool may_have_voted_;  // whether these keys may have voted before this start
};

}  // namespace breakwater::pbft
