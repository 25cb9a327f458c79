#include "core/admission/batcher.hpp"

#include <algorithm>

namespace breakwater {

// A light client does not fill its quantum, because it waits for its answers. If a flood could fill the batches
// meanwhile, that client's next request would wait behind several long slots. One light client shortens no batch
// (docs/adr/0020-one-fair-order-and-few-open-slots.md).
std::optional<std::uint64_t> Batcher::quantum_for(const RequestQueue& requests) const {
  if (active_.empty()) return std::nullopt;
  const std::uint64_t quantum = (max_batch_requests_ + active_.size() - 1) / active_.size() * kMinRequestWork;
  const auto is_light = [&](const auto& client) { return requests.unproposed_work_of(client.first) < quantum; };
  return std::ranges::count_if(active_, is_light) >= 2 ? std::optional(quantum) : std::nullopt;
}

std::vector<RequestPtr> Batcher::next_requests(RequestQueue& requests, std::uint64_t open,
                                               std::uint64_t round_trip_ticks) {
  const std::size_t waiting = requests.unproposed(), in_flight = requests.size() - waiting;
  if (waiting == 0 || open >= max_open(round_trip_ticks)) return {};
  const std::optional<std::uint64_t> quantum = quantum_for(requests);
  // A backlog would keep every slot open with its quantum alone, and the light clients would wait behind all of them.
  const auto has_backlog = [&](const auto& client) {
    return requests.unproposed_work_of(client.first) >= max_batch_requests_ * kMinRequestWork;
  };
  const bool is_held_back =
      quantum && (requests.least_debt() >= *quantum ||
                  (active_.size() < max_batch_requests_ && std::ranges::any_of(active_, has_backlog)));
  const bool is_worth_a_slot = waiting >= std::min(max_batch_requests_, in_flight) && !is_held_back;
  const bool is_due = open == 0 || is_worth_a_slot || (round_trip_ticks > 0 && !opened_in_this_tick_);
  if (!is_due) return {};
  opened_in_this_tick_ = true;
  std::vector<RequestPtr> batch = requests.take_batch(max_batch_requests_, quantum);
  ++batches_;
  for (const RequestPtr& request : batch) active_[request->client] = batches_;
  std::erase_if(active_, [&](const auto& client) { return client.second + 4 * pipeline_ <= batches_; });
  return batch;
}

}  // namespace breakwater
