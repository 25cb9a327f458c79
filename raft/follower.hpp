// The follower's half of replication: it takes entries, committed slots and snapshots from the leader.
// Dissertation 3.5 and 5.1.
#pragma once

#include "raft/election.hpp"

namespace breakwater::raft {

// Every answer waits until the entries that it confirms are on disk.
class Follower {
 public:
  Follower(const Config& config, WallClocks& clocks, IncomingSnapshot& incoming, ReplicatedLog& log, Election& election,
           Outbox& outbox)
      : config_(config), clocks_(clocks), incoming_(incoming), log_(log), election_(election), outbox_(outbox) {}

  // The handlers. The caller guarantees that no snapshot is being installed, and that `m.term` is not above its own.
  void on_append_entries(const AppendEntries& m);
  void on_committed_slot(const CommittedSlot& m);
  void on_install_snapshot(const InstallSnapshot& m);

  // The engine passes on these calls of core/engine/engine.hpp.
  void on_fetched(SequenceNumber sequence, bool whole);
  void on_installed(bool ok);
  void finish_round();

  // Withdraws an installation that the store has not performed yet, if there is one.
  void cancel_install();
  // Set if the store lacks an entry that this replica has acknowledged. The replica must then take no further part.
  std::optional<SequenceNumber> lost_entry() const { return lost_entry_; }

 private:
  bool has_lost_entries(const AppendEntries& m) const;
  std::optional<RejectReason> append(const AppendEntries& m);
  SequenceNumber conflict_hint(SequenceNumber previous) const;
  void answer_append(ReplicaId to, bool success, SequenceNumber index, SequenceNumber previous, std::uint64_t round);
  void answer_snapshot(ReplicaId to, SequenceNumber sequence);

  const Config& config_;
  WallClocks& clocks_;
  IncomingSnapshot& incoming_;
  ReplicatedLog& log_;
  Election& election_;
  Outbox& outbox_;

  bool has_unanswered_slots_ = false;  // one answer confirms all committed slots of a round
  std::optional<SequenceNumber> lost_entry_;
};

}  // namespace breakwater::raft
