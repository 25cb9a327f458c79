// What a Raft leader does for clients: it proposes their requests, answers their reads (dissertation 6.4), and hands
// over if it cannot serve them well (3.10).
#pragma once

#include "core/admission/batcher.hpp"
#include "raft/pending_reads.hpp"
#include "raft/replication.hpp"

namespace breakwater::raft {

// It exists for one term, while this replica leads. The waiting requests and reads end with it, and their clients send
// them again to the next leader.
class Leader {
 public:
  // All that a replica remembers from one term as leader to its next such term.
  struct History {
    Batcher batcher;              // it remembers how long slots take
    std::uint64_t round = 0;      // counts the rounds of heartbeats
    std::uint64_t transfers = 0;  // the TimeoutNow messages so far, so that followers take turns
  };

  Leader(const Config& config, ViewNumber term, History& history, const TickClock& clock, WallClocks& clocks,
         ReplicatedLog& log, Outbox& outbox);

  Replication& replication() { return replication_; }
  const Replication& replication() const { return replication_; }
  const RequestQueue& requests() const { return requests_; }
  std::size_t waiting_reads() const { return reads_.size(); }

  // Queues a request for a slot. The caller guarantees that requests() does not refuse it.
  void submit(RequestPtr request);
  // Queues a read, or returns false if it must go through the log. `asked` is the replica that will answer the client.
  bool take_read(const RequestPtr& request, ReplicaId asked);
  void drop_reads() { reads_.clear(); }

  void on_relayed_request(const RelayedRequest& m);
  void on_append_entries_result(const AppendEntriesResult& m);
  void on_executed(const Committed& slot, const Execution& execution);
  void finish_round();

 private:
  // An attempt to hand over to a follower.
  struct Transfer {
    SequenceNumber began_after;  // the index of the last entry when the attempt began
    std::uint64_t deadline;      // a tick; the leader proposes nothing until then
    bool has_asked = false;      // it has sent its one TimeoutNow
  };

  void propose();
  bool has_overdue_entry() const;
  void begin_reads();
  void answer_confirmed_reads();
  bool transfer_if_unfit();

  const Config& config_;
  History& history_;
  const TickClock& clock_;
  const WallClocks& clocks_;
  const ReplicatedLog& log_;
  Outbox& outbox_;

  Replication replication_;
  RequestQueue requests_;
  PendingReads reads_;                // empty after the end of the configuration
  std::optional<Transfer> transfer_;  // the last attempt
};

}  // namespace breakwater::raft
