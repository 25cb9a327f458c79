// The client requests that wait for a slot. Each replica queues them; a backup relays them to the primary (OSDI, 4.1).
#pragma once

#include <span>

#include "core/admission/batcher.hpp"
#include "pbft/state/slot_log.hpp"

namespace breakwater::pbft {

class Requests {
 public:
  Requests(const Config& config, const ViewState& view, const Decisions& decisions, const SlotLog& log, Outbox& outbox)
      : config_(config), view_(view), decisions_(decisions), log_(log), outbox_(outbox) {}

  // Queues a request from its client. A backup also relays it; during a view change, to the next primary.
  void submit(RequestPtr request);
  // Queues a request that a peer has relayed, and that the queue does not refuse. Any replica takes it, because it may
  // be the next primary without knowing it yet.
  void enqueue(RequestPtr request);
  // Relays the undecided requests of `clients` to the primary. `clients` is in ascending order.
  void relay_all_of(std::span<const ClientId> clients);
  void relay_all() { relay_all_of(queue_.waiting_clients()); }

  // Marks as proposed the requests of the proposals that have entered the log since the last call.
  void note_proposals();
  void note_decided(const BatchPtr& batch);
  void note_executed(const BatchPtr& batch, const Execution& execution) { queue_.executed(batch, execution); }
  // Call when a fetched state is installed. That state may include the waiting requests; if not, clients resend them.
  void clear() { queue_.clear(); }
  // Call when a view begins: all requests count as unproposed again.
  void forget_proposals();

  // Returns the requests that `batcher` chooses for the next slot, and marks them as proposed.
  std::vector<RequestPtr> take_batch(Batcher& batcher, std::uint64_t open_slots, const Timing& timing) {
    return batcher.next_requests(queue_, open_slots, timing);
  }

  const RequestQueue& queue() const { return queue_; }

 private:
  bool is_proposed(const RequestKey& key) const;
  void relay(RequestPtr request);

  const Config& config_;
  const ViewState& view_;
  const Decisions& decisions_;
  const SlotLog& log_;
  Outbox& outbox_;
  RequestQueue queue_;       // a request stays until it executes
  SequenceNumber proposed_;  // every slot up to here is proposed in this view, or decided
};

}  // namespace breakwater::pbft
