// Batching: decides when a primary or a Raft leader proposes its next slot, and how many requests go into it.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/admission/request_queue.hpp"
#include "core/engine/timing.hpp"

namespace breakwater {

// Every slot costs a round of votes. So a primary lingers: it waits briefly for the next requests of the clients that
// it has just answered, for at most half of a slot's time (docs/design/requests.md, "Lingering"). Each recently
// active client gets an equal share of a batch, the quantum. Times are values of Timing::now_us. One thread.
class Batcher {
 public:
  Batcher(std::size_t max_batch_requests, std::uint64_t pipeline, std::uint64_t tick_us)
      : max_batch_requests_(max_batch_requests), pipeline_(pipeline), tick_us_(tick_us) {}

  // How many slots may be proposed but undecided. The number is small, because a new request waits behind all of them.
  static std::uint64_t max_open(std::uint64_t pipeline, std::uint64_t round_trip_ticks) {
    return pipeline * (1 + round_trip_ticks);
  }
  // Returns the requests for the next slot, or none if it is too early to propose. `open` counts the undecided slots.
  std::vector<RequestPtr> next_requests(RequestQueue& requests, std::uint64_t open, const Timing& timing);
  // When to call next_requests() again; 0 if only an input can change its answer.
  std::uint64_t wake_time_us(const Timing& timing) const { return wake_time_us_ > timing.now_us ? wake_time_us_ : 0; }
  void forget_proposals() { open_.clear(); }  // on leaving a view

 private:
  struct OpenSlot {
    std::uint64_t opened_at_us;
    std::multiset<ClientId> clients;  // the client of each request; empty if requests were left in the queue
  };
  std::uint64_t max_open(const Timing& timing) const { return max_open(pipeline_, timing.round_trip_ticks(tick_us_)); }
  bool is_distant(const Timing& timing) const;
  std::optional<std::uint64_t> quantum_for(const RequestQueue& requests) const;
  void end_slots(const RequestQueue& requests, std::uint64_t open, std::uint64_t now_us);
  std::optional<std::uint64_t> linger_time_us(const RequestQueue& requests, std::uint64_t open,
                                              const Timing& timing) const;

  std::size_t max_batch_requests_;
  std::uint64_t pipeline_, tick_us_;
  std::deque<OpenSlot> open_;
  std::uint64_t wake_time_us_ = 0, ended_at_us_ = 0;
  std::uint64_t slot_time_us_ = 0;                       // from proposal to execution; a moving average
  std::optional<std::uint64_t> decided_slot_opened_us_;  // when the last decided slot was proposed, until it executes
  std::optional<std::uint64_t> lingers_since_us_;
  std::size_t expected_ = 0;  // the queue length to expect once each client just answered has sent a new request
  std::uint64_t batches_ = 0;
  std::map<ClientId, std::uint64_t> active_;  // each recently active client, and the number of its last batch
};

}  // namespace breakwater
