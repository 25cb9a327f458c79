#include "pbft/liveness/primary_monitor.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "core/mutant.hpp"

namespace breakwater::pbft {

// A client changes queues when its commands start or stop taking long. The primary notices that a little earlier or
// later than this backup. So a client that has just changed queues does not count as left out in either queue.
bool PrimaryMonitor::has_changed_queues(ClientId client, const RequestQueue& requests, Time time) {
  const bool has_slow_commands = requests.has_slow_commands(client);
  QueueMembership& membership = memberships_.try_emplace(client, QueueMembership{has_slow_commands, 0}).first->second;
  if (membership.has_slow_commands != has_slow_commands) membership = {has_slow_commands, time.now};
  return membership.since > 0 && time.now - membership.since < 2 * time.max_response_time();
}

// Returns the clients that a correct primary must include in its next proposal, or soon after. They had already waited
// for max_response_time() when the previous proposal arrived here.
std::vector<ClientId> PrimaryMonitor::waiting(const RequestQueue& requests, Time time, bool large) {
  std::vector<ClientId> clients = requests.waiting_since(time.now - time.max_response_time(), large);
  std::erase_if(clients, [&](ClientId client) { return has_changed_queues(client, requests, time); });
  return clients;
}

void PrimaryMonitor::proposed(const Batch& batch, const RequestQueue& requests, Time time, bool is_caught_up) {
  const Time before{std::exchange(last_proposal_, time.now), time.timeout};
  idle_ticks_ = 0;
  if (requests.size() > kMaxWaitingRequests / 2) overloaded_until_ = time.now + 2 * time.timeout;
  if (!is_caught_up || before.now < time.max_response_time()) return fairness_.pass_over();
  fairness_.proposed(batch, waiting(requests, before, false));
  check_large_fairness(batch, requests, before);
}

// From the queue for large requests, a correct primary takes the client that was served least.
void PrimaryMonitor::check_large_fairness(const Batch& batch, const RequestQueue& requests, Time before) {
  std::vector<ClientId> clients = waiting(requests, before, true);
  for (const ClientId client : clients) large_.enter(client);
  for (const ClientId client : large_waiting_) {
    if (std::ranges::find(clients, client) == clients.end()) large_.leave(client);
  }
  large_waiting_ = std::move(clients);
  large_.next();
  const auto is_theirs = [&](const RequestPtr& request) {
    return requests.is_in_large_queue(*request) && !has_changed_queues(request->client, requests, before);
  };
  const bool had_turn = std::ranges::any_of(batch.requests, is_theirs);
  if (had_turn) large_idle_ticks_ = 0;
  if (had_turn || large_waiting_.empty()) is_large_unfair_ = false;
  constexpr std::uint64_t kUneven = kMaxBatchBytes;  // a request's cost is not known exactly in advance
  for (const RequestPtr& request : batch.requests | std::views::filter(is_theirs)) {
    is_large_unfair_ |= large_.lead(request->client) > kUneven;
    large_.charge(request->client, requests.cost_of(*request));
  }
}

bool PrimaryMonitor::has_overdue_request(const RequestQueue& requests, Time time) {
  const std::optional<std::uint64_t> oldest = requests.oldest_unproposed();
  return oldest && time.now - *oldest >= time.max_response_time();
}

// A correct primary that has a request proposes it as soon as nothing else is in flight.
bool PrimaryMonitor::withholds(const Observation& observation, const RequestQueue& requests, Time time) {
  if (observation.in_flight || !observation.may_propose) return false;
  const std::optional<std::uint64_t> oldest = requests.longest_without_turn();
  const bool is_long = oldest && time.now - *oldest >= time.timeout / 4 + 2 * time.round_trip;
  return has_overdue_request(requests, time) || (is_long && !observation.cooldown);
}

// Returns what the primary is doing now that no correct primary does, or an empty string.
std::string_view PrimaryMonitor::fault(const Observation& observation, const RequestQueue& requests, Time time) {
  awaiting_primary_ticks_ = observation.awaits_primary ? awaiting_primary_ticks_ + 1 : 0;
  const bool is_idle = withholds(observation, requests, time);
  idle_ticks_ = is_idle ? idle_ticks_ + 1 : 0;
  const bool is_waited_for = awaiting_primary_ticks_ > (time.max_response_time() + time.round_trip) / 2 &&
                             !observation.cooldown && !is_overloaded(time);
  pauses_ = is_idle || is_waited_for ? pauses_ + 1 : pauses_ - std::min<std::uint64_t>(pauses_, 1);
  // Large requests take longer, and so does everything else when the queue is crowded.
  const std::uint64_t max_wait = time.timeout / (observation.cooldown || is_overloaded(time) ? 4 : 8) + time.round_trip;
  if (awaiting_primary_ticks_ > max_wait) return "its primary held back what others waited for";
  if (idle_ticks_ > time.timeout / 16) return "its primary proposed nothing while requests waited";
  // Blame an unfair slot only briefly: the wait for the next slot says little about the last one.
  const bool is_recent = time.now - last_proposal_ < time.timeout / 8;
  large_idle_ticks_ = observation.cooldown || large_waiting_.empty() ? 0 : large_idle_ticks_ + 1;
  const bool is_large_left_out = is_large_unfair_ || large_idle_ticks_ > time.timeout / 4 + 2 * time.round_trip;
  const bool is_left_out = is_large_left_out || (fairness_.is_unfair() && has_overdue_request(requests, time));
  if (is_left_out && is_recent) return "its primary served others first";
  return {};
}

void PrimaryMonitor::tick(const Observation& observation, const RequestQueue& requests, Time time) {
  const std::string_view reason = find_reason(observation, requests, time);
  if (!reason.empty()) {
    why_ = reason;
    suspicion_ticks_ = time.timeout;
  } else if (suspicion_ticks_ > 0) {
    --suspicion_ticks_;
  }
}

// Faults that add up to half a timeout are too many. A brief fault may be chance, so four good ticks cancel one bad
// tick.
std::string_view PrimaryMonitor::find_reason(const Observation& observation, const RequestQueue& requests, Time time) {
  if (observation.counts) {
    const std::string_view seen = fault(observation, requests, time);
    if (!seen.empty()) {
      faults_ += kFault;
      last_fault_ = seen;
    } else if (faults_ > 0) {
      --faults_;
    }
  }
  term_.follow(time.round_trip);
  term_.tick(requests, time.now, observation.passed, observation.follows, observation.has_replica_in_later_view);
  if (faults_ >= kFault * time.timeout / 2) return last_fault_;
  // Even short pauses are too much if they take more than half of the time.
  if (pauses_ >= 5 * time.timeout / 8) return "its primary kept requests waiting most of the time";
  if (requests.is_late(time.now, time.timeout)) return "a request waited too long";
  return {};
}

bool PrimaryMonitor::is_term_over() const { return term_.is_over() && !mutant(Mutant::slow_ways_unseen); }

void PrimaryMonitor::left_view() {
  fairness_.left_view();
  term_.begin();
  large_ = {};
  large_waiting_.clear();
  memberships_.clear();
  is_large_unfair_ = misbehaved_ = false;
  large_idle_ticks_ = 0;
  faults_ = awaiting_primary_ticks_ = idle_ticks_ = pauses_ = suspicion_ticks_ = 0;
}

}  // namespace breakwater::pbft
