// When a primary or a leader opens its next slot.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/admission/request_queue.hpp"

namespace breakwater {

// Every slot costs a round of votes. So while slots are open, another opens only for a full batch, or for as many
// requests as are in flight. If the round trip takes a tick or more, one also opens in each tick, so that no request
// waits for a round trip. The clients of the latest batches each get the same part of a batch, the quantum. A client
// whose debt exceeds it, or that has a whole batch waiting, then opens no slot beside others. Both engines use it. One
// thread.
class Batcher {
 public:
  Batcher(std::size_t max_batch_requests, std::uint64_t pipeline)
      : max_batch_requests_(max_batch_requests), pipeline_(pipeline) {}

  // How many slots may be proposed and not decided. A client's turn comes only after these, so they are few.
  std::uint64_t max_open(std::uint64_t round_trip_ticks) const { return pipeline_ * (1 + round_trip_ticks); }
  // Returns the requests for the next slot, or none if it should not open yet. `open` slots are not decided.
  std::vector<RequestPtr> next_requests(RequestQueue& requests, std::uint64_t open, std::uint64_t round_trip_ticks);
  void tick() { opened_in_this_tick_ = false; }

 private:
  std::optional<std::uint64_t> quantum_for(const RequestQueue& requests) const;

  std::size_t max_batch_requests_;
  std::uint64_t pipeline_;
  bool opened_in_this_tick_ = false;
  std::uint64_t batches_ = 0;
  std::map<ClientId, std::uint64_t> active_;  // the clients of the latest batches, and the last batch of each
};

}  // namespace breakwater
