// When a primary or a leader opens its next slot, and what it puts in.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/admission/request_queue.hpp"
#include "core/admission/small_clients.hpp"
#include "core/slot_latency_estimator.hpp"
#include "core/timing.hpp"

namespace breakwater {

// The byte limit of one slot. It applies separately to large requests (if there are several) and to the others. It
// exists because later requests wait for the whole slot.
inline constexpr std::size_t kMaxProposedBytes = 128 * 1024;

// Low estimates of how many requests a group orders in a tick. Signatures make most of the cost.
inline constexpr std::size_t kSignedPerTick = 8, kUnsignedPerTick = 128;

// Both engines use it, because clients compete in the same way under both. Time is in ticks. One thread.
class Batcher {
 public:
  // The state of the log.
  struct Observation {
    std::uint64_t open;  // slots that are proposed and not decided
    bool is_behind;      // some decided slots have not executed yet
    bool cooldown;       // core/admission/cooldown.hpp
    Timing timing = {};
  };
  // For `requests_per_tick`, see SlotLatencyEstimator.
  Batcher(std::size_t max_batch_requests, std::uint64_t pipeline, std::size_t requests_per_tick)
      : max_batch_requests_(max_batch_requests), pipeline_(pipeline), slot_latency_(requests_per_tick) {}

  // Returns the requests for `n`, the next slot, or nothing if that slot should not open yet.
  std::vector<RequestPtr> next_requests(SequenceNumber n, RequestQueue& requests, const Observation& observation);

  // Call these for each request that joins the queue, each slot and each tick.
  void asked(const RequestQueue& requests, ClientId client) {
    if (requests.is_small_client(client)) small_clients_.asked();
  }
  void decided(SequenceNumber n) { slot_latency_.decided(n); }
  void executed(SequenceNumber n) { small_clients_.answered(n, ticks_); }
  void tick() {
    small_clients_.tick(++ticks_);
    slot_latency_.tick();
  }

 private:
  bool is_latency_high(const Timing& timing) const {
    return timing.is_high_latency() || slot_latency_.is_latency_high();
  }
  bool do_small_clients_compete(const RequestQueue& requests, const Timing& timing) const;
  bool has_gap_passed(const Timing& timing) const;
  bool is_next_slot_due(const RequestQueue& requests, const Observation& observation) const;

  const std::size_t max_batch_requests_;
  const std::uint64_t pipeline_;
  std::uint64_t ticks_ = 0;
  std::uint64_t last_opened_ = 0;  // by Timing::now
  SlotLatencyEstimator slot_latency_;
  SmallClients small_clients_;
};

}  // namespace breakwater
