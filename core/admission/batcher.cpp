#include "core/admission/batcher.hpp"

#include <algorithm>

namespace breakwater {

std::vector<RequestPtr> Batcher::next_requests(RequestQueue& requests, std::uint64_t open,
                                               std::uint64_t round_trip_ticks) {
  const std::size_t waiting = requests.unproposed(), in_flight = requests.size() - waiting;
  const bool is_due = open == 0 || waiting >= std::min(max_batch_requests_, in_flight) ||
                      (round_trip_ticks > 0 && !opened_in_this_tick_);
  if (waiting == 0 || !is_due || open >= max_open(round_trip_ticks)) return {};
  opened_in_this_tick_ = true;
  return requests.take_batch(max_batch_requests_);
}

}  // namespace breakwater
