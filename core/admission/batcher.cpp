// Batching: decides when a primary or leader proposes its next slot, and which waiting requests go into it.
#include "core/admission/batcher.hpp"

#include <algorithm>

namespace breakwater {

// Returns each client's share of a batch, or nothing for no limit. A light client sends less than its share, because it
// waits for its answers. If a flooding client could fill the batches, the light one would wait behind several long
// slots. A single light client does not limit batches (docs/design/requests.md, "Fairness and batching").
std::optional<std::uint64_t> Batcher::quantum_for(const RequestQueue& requests) const {
  if (active_.empty()) return std::nullopt;
  const std::uint64_t quantum = (max_batch_requests_ + active_.size() - 1) / active_.size() * kMinRequestWork;
  const auto is_light = [&](const auto& client) { return requests.unproposed_work_of(client.first) < quantum; };
  return std::ranges::count_if(active_, is_light) >= 2 ? std::optional(quantum) : std::nullopt;
}

// Updates the average slot time, and the number of requests to expect. A slot executes after the round that decides it,
// so its time can be measured only in the next round.
void Batcher::end_slots(const RequestQueue& requests, std::uint64_t open, std::uint64_t now_us) {
  if (decided_slot_opened_us_ && now_us > ended_at_us_) {
    const std::uint64_t longest_us = 4 * std::max(tick_us_, slot_time_us_);  // so that one stall matters little
    slot_time_us_ = (3 * slot_time_us_ + std::min(now_us - *decided_slot_opened_us_, longest_us)) / 4;
    decided_slot_opened_us_.reset();
    ended_at_us_ = now_us;
  }
  for (; open_.size() > open; open_.pop_front()) {
    const auto& [opened_at_us, clients] = open_.front();
    if (now_us == opened_at_us) continue;
    // Slots that overlapped end one after the other, so keep expecting requests from the clients of the earlier ones.
    expected_ = std::max(requests.unproposed(), open_.back().opened_at_us < ended_at_us_ ? expected_ : 0);
    decided_slot_opened_us_ = opened_at_us;
    ended_at_us_ = now_us;
    // The backups may have answered first, so a single waiting request may already be this lone client's next one.
    if (clients.size() == 1 && requests.unproposed() <= 1) continue;
    for (auto client = clients.begin(); client != clients.end(); client = clients.upper_bound(*client))
      expected_ += clients.count(*client) - std::min(clients.count(*client), requests.unproposed_of(*client));
  }
  if (open == 0 && !lingers_since_us_ && now_us > ended_at_us_ + slot_time_us_) expected_ = 0;
}

// Whether a slot spends its time on the network, so that more open slots cost nothing. The round trip alone does not
// tell: in a large group on few processors, an echo waits for a processor too. There a slot takes many round trips.
bool Batcher::is_distant(const Timing& timing) const {
  return timing.round_trip_ticks(tick_us_) > 0 && slot_time_us_ < 2 * timing.round_trip_us + tick_us_;
}

// Returns how long the queued requests should wait for more, or nothing if they must wait for a slot's decision.
std::optional<std::uint64_t> Batcher::linger_time_us(const RequestQueue& requests, std::uint64_t open,
                                                     const Timing& timing) const {
  const std::size_t waiting = requests.unproposed(), in_flight = requests.size() - waiting;
  const auto has = [&](std::size_t wanted) { return waiting >= std::min(wanted, max_batch_requests_); };
  // Two equal groups of clients would alternate for ever and never share a slot. So while a slot is open, wait for one
  // more request than expected. Never wait for more than half a batch.
  const std::size_t expected = std::min(expected_ + (open > 0 && expected_ > 1 ? 1 : 0), max_batch_requests_ / 2);
  const bool is_far = is_distant(timing), is_complete = is_far || has(expected);
  if (open == 0) return is_complete ? 0 : slot_time_us_ / 2;
  // A client with a backlog would put its share into every free slot, and light clients would wait behind all those.
  const auto has_backlog = [&](const auto& client) {
    return requests.unproposed_work_of(client.first) >= max_batch_requests_ * kMinRequestWork;
  };
  const std::optional<std::uint64_t> quantum = quantum_for(requests);
  const bool is_held_back =
      quantum && (requests.least_debt() >= *quantum ||
                  (active_.size() < max_batch_requests_ && std::ranges::any_of(active_, has_backlog)));
  if (is_complete && has(in_flight) && !is_held_back) return 0;
  if (!is_far) return std::nullopt;
  // A distant client's next request arrives only several slots later. So wait for all recent clients, unless the load
  // is too light for them to share slots. Half of the pipeline is reserved for requests that have already waited.
  const auto is_back = [&](const auto& client) { return requests.unproposed_of(client.first) > 0; };
  const bool are_all_back = in_flight <= open || std::ranges::all_of(active_, is_back);
  return are_all_back && !is_held_back && open < max_open(timing) / 2 ? 0 : tick_us_;
}

std::vector<RequestPtr> Batcher::next_requests(RequestQueue& requests, std::uint64_t open, const Timing& timing) {
  const std::uint64_t now_us = timing.now_us;
  end_slots(requests, open, now_us);
  wake_time_us_ = decided_slot_opened_us_ ? now_us + 1 : 0;
  const auto linger_us = requests.unproposed() > 0 ? linger_time_us(requests, open, timing) : std::nullopt;
  if (!linger_us) lingers_since_us_.reset();
  else if (!lingers_since_us_ && (open > 0 || !decided_slot_opened_us_)) lingers_since_us_ = now_us;
  if (!linger_us || open >= max_open(timing)) return {};
  if (const std::uint64_t due_us = lingers_since_us_.value_or(now_us) + *linger_us; now_us < due_us) {
    if (!decided_slot_opened_us_) wake_time_us_ = due_us;
    return {};
  }
  lingers_since_us_.reset();
  std::vector<RequestPtr> batch = requests.take_batch(max_batch_requests_, quantum_for(requests));
  open_.push_back({now_us, {}});
  ++batches_;
  for (const RequestPtr& request : batch) {
    active_[request->client] = batches_;
    if (requests.unproposed() == 0) open_.back().clients.insert(request->client);
  }
  std::erase_if(active_, [&](const auto& client) { return client.second + 4 * pipeline_ <= batches_; });
  return batch;
}

}  // namespace breakwater
