#include "core/admission/batcher.hpp"

#include <algorithm>

namespace breakwater {

namespace {
// Over distance, a greedy client uses time that nobody else wants. The margin is for overloaded hosts, whose round
// trips are a little longer too.
bool holds_back(const Timing& timing) { return timing.round_trip < 3 * Timing::kHighRoundTripUs; }
}  // namespace

// Small clients wait for each answer, while large clients always have more requests. Small clients need no help in two
// cases. If votes travel slowly, the large clients are not the cause of the delay. If the small clients alone fill a
// batch, their normal turns are enough.
bool Batcher::do_small_clients_compete(const RequestQueue& requests, const Timing& timing) const {
  return small_clients_.lately() > 0 && requests.has_busy_clients() && !is_latency_high(timing) &&
         requests.unproposed_of_small_clients() < max_batch_requests_;
}

// The gap also spreads the slots that may be open over the time that one takes, with a reserve.
bool Batcher::has_gap_passed(const Timing& timing) const {
  const std::uint64_t gap = std::max(timing.slot_gap, 2 * timing.round_trip / timing.max_open(pipeline_));
  return timing.is_high_latency() && timing.now >= last_opened_ + gap;
}

// Over distance, slots open at a steady rate, so that no request waits for a round trip.
//
// Otherwise, while slots are open, a further slot opens only for a batch that is large enough to be worth a quorum of
// votes. While small clients compete, no further slot opens, because an open slot delays every request behind it.
//
// Clients take turns only while their requests wait here. If every request went straight into a slot, a client with
// four times as many in flight would get four times the share. So one client's surplus opens no further slot, unless
// the group would otherwise idle while votes travel.
bool Batcher::is_next_slot_due(const RequestQueue& requests, const Observation& observation) const {
  const std::size_t waiting = requests.unproposed() - (observation.cooldown ? requests.unproposed_large() : 0);
  if (waiting == 0) return false;
  if (do_small_clients_compete(requests, observation.timing)) {
    return observation.open == 0 && !observation.is_behind && !small_clients_.should_wait();
  }
  if (observation.open == 0) return true;
  if (observation.open >= observation.timing.max_open(pipeline_)) return false;
  if (has_gap_passed(observation.timing)) return true;
  const std::size_t in_flight = requests.size() - requests.unproposed();
  const std::size_t enough = std::min(max_batch_requests_, in_flight);
  if (waiting < enough) return false;
  if (holds_back(observation.timing) && waiting - requests.held_back(max_batch_requests_) < enough) return false;
  return is_latency_high(observation.timing) || requests.has_enough_from_several_clients(enough);
}

// While small clients compete, slots are short and the small clients get the first half of each. So they wait about
// twice as long as they would without the other clients.
//
// Otherwise a greedy client does not get the places that the others leave empty. If it sends no request authenticators,
// each of its requests costs the group as much as three of theirs.
std::vector<RequestPtr> Batcher::next_requests(SequenceNumber n, RequestQueue& requests,
                                               const Observation& observation) {
  if (!is_next_slot_due(requests, observation)) return {};
  constexpr std::size_t kMinHalf = 16;
  RequestQueue::BatchLimits limits{max_batch_requests_, kMaxProposedBytes};
  limits.is_cooldown = observation.cooldown;
  if (do_small_clients_compete(requests, observation.timing)) {
    const std::size_t half = std::max(kMinHalf, requests.unproposed_of_small_clients());
    limits.requests = std::min(2 * half, max_batch_requests_);
    limits.reserved_for_small_clients = limits.requests / 2;
  } else {
    limits.holds_back = holds_back(observation.timing);
  }
  std::vector<RequestPtr> batch = requests.take_batch(limits);
  last_opened_ = observation.timing.now;
  if (observation.open == 0) slot_latency_.opened_alone(n, batch.size());
  const auto of_small =
      std::ranges::count_if(batch, [&](const auto& r) { return requests.is_small_client(r->client); });
  small_clients_.proposed(n, static_cast<std::size_t>(of_small));
  return batch;
}

}  // namespace breakwater
