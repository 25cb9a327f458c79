// Detects a store that was restored from an old copy, and so lacks statements that the replica has signed. Peers send
// those statements back as proof. This is best effort: docs/threat-model.md lists the cases that it misses.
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

  // Whether the peers have had enough time since the start to send statements back. Once true, it stays true.
  bool is_over() const;

  // For a message that names this replica as its sender. It matters only if it is a statement that the store lacks.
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
  const bool may_have_voted_;  // before this start, with these keys
};

}  // namespace breakwater::pbft
