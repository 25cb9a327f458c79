// A follower relays clients' requests to the leader, and answers them from its own state (dissertation 6.2 and 6.4).
// docs/design/raft.md, "Relayed requests", says why that is safe.
#pragma once

#include "core/admission/request_queue.hpp"
#include "raft/election.hpp"

namespace breakwater::raft {

// Requests wait for one leader only. When the leader changes, they are dropped, and their clients send them again.
class Relay {
 public:
  Relay(const Config& config, const TickClock& clock, const ReplicatedLog& log, const Election& election,
        Outbox& outbox)
      : config_(config), clock_(clock), log_(log), election_(election), outbox_(outbox) {}

  const RequestQueue& requests() const { return requests_; }
  std::size_t waiting_reads() const { return reads_.size(); }

  void forget_if_leader_changed();
  // Relays a request. The caller guarantees that another replica leads, and that requests() does not refuse it.
  void submit(const RequestPtr& request);
  void on_read_index(const ReadIndex& m);
  void on_executed(const Committed& slot, const Execution& execution);
  void tick();
  void drop_reads() { reads_.clear(); }

 private:
  void answer_reads();

  const Config& config_;
  const TickClock& clock_;
  const ReplicatedLog& log_;
  const Election& election_;
  Outbox& outbox_;

  std::optional<ReplicaId> leader_;
  RequestQueue requests_;  // relayed to `leader_`; empty unless that is another replica
  // The reads that `leader_` has confirmed, by their read index. At most kMaxWaitingReads.
  std::multimap<SequenceNumber, std::weak_ptr<const Request>> reads_;
  std::vector<std::weak_ptr<const Request>> expiring_;  // these leave `requests_` at `next_expiry_tick_`
  std::uint64_t next_expiry_tick_ = 0;                  // one election timeout after `expiring_` was filled
};

}  // namespace breakwater::raft
