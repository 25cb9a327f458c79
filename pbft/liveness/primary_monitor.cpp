#include "pbft/liveness/primary_monitor.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "core/mutant.hpp"

namespace breakwater::pbft {

// A client changes lines when its commands start or stop taking long. The primary notices that a little earlier or
// later than this backup. So a client that has just changed lines does not count as left out in either line.
bool PrimaryMonitor::has_changed_lines(ClientId client, const RequestQueue& requests, Time time) {
  const bool takes_long = requests.takes_long(client);
  Line& line = lines_.try_emplace(client, Line{takes_long, 0}).first->second;
  if (line.takes_long != takes_long) line = {takes_long, time.now};
  return line.since > 0 && time.now - line.since < 2 * time.longest_way();
}

// Returns the clients that a correct primary must include in its next proposal, or soon after. They had already waited
// for longest_way() when the previous proposal arrived here.
std::vector<ClientId> PrimaryMonitor::waiting(const RequestQueue& requests, Time time, bool large) {
  std::vector<ClientId> clients = requests.waiting_since(time.now - time.longest_way(), large);
  std::erase_if(clients, [&](ClientId client) { return has_changed_lines(client, requests, time); });
  return clients;
}

void PrimaryMonitor::proposed(const Batch& batch, const RequestQueue& requests, Time time, bool can_tell) {
  const Time before{std::exchange(last_proposal_, time.now), time.timeout};
  idle_ticks_ = 0;
  if (requests.size() > kMaxWaitingRequests / 2) crowded_until_ = time.now + 2 * time.timeout;
  if (!can_tell || before.now < time.longest_way()) return turns_.pass_over();
  turns_.proposed(batch, waiting(requests, before, false));
  judge_large(batch, requests, before);
}

// From the line for large requests, a correct primary takes the client that was served least.
void PrimaryMonitor::judge_large(const Batch& batch, const RequestQueue& requests, Time before) {
  std::vector<ClientId> clients = waiting(requests, before, true);
  for (const ClientId client : clients) large_.enter(client);
  for (const ClientId client : large_waiting_) {
    if (std::ranges::find(clients, client) == clients.end()) large_.leave(client);
  }
  large_waiting_ = std::move(clients);
  large_.next();
  const auto is_theirs = [&](const RequestPtr& request) {
    return requests.stands_with_large(*request) && !has_changed_lines(request->client, requests, before);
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

bool PrimaryMonitor::somebody_waits(const RequestQueue& requests, Time time) {
  const std::optional<std::uint64_t> oldest = requests.oldest_unproposed();
  return oldest && time.now - *oldest >= time.longest_way();
}

// A correct primary that has a request proposes it as soon as nothing else is in flight.
bool PrimaryMonitor::withholds(const Sight& sight, const RequestQueue& requests, Time time) {
  if (sight.in_flight || !sight.may_propose) return false;
  const std::optional<std::uint64_t> oldest = requests.longest_without_turn();
  const bool is_long = oldest && time.now - *oldest >= time.timeout / 4 + 2 * time.round_trip;
  return somebody_waits(requests, time) || (is_long && !sight.cooldown);
}

// Returns what the primary is doing now that no correct primary does, or an empty string.
std::string_view PrimaryMonitor::fault(const Sight& sight, const RequestQueue& requests, Time time) {
  unsaid_ticks_ = sight.owes_word ? unsaid_ticks_ + 1 : 0;
  const bool is_idle = withholds(sight, requests, time);
  idle_ticks_ = is_idle ? idle_ticks_ + 1 : 0;
  const bool is_waited_for =
      unsaid_ticks_ > (time.longest_way() + time.round_trip) / 2 && !sight.cooldown && !is_crowded(time);
  pauses_ = is_idle || is_waited_for ? pauses_ + 1 : pauses_ - std::min<std::uint64_t>(pauses_, 1);
  // Large requests take longer, and so does everything else when the queue is crowded.
  const std::uint64_t patience = time.timeout / (sight.cooldown || is_crowded(time) ? 4 : 8) + time.round_trip;
  if (unsaid_ticks_ > patience) return "its primary held back what others waited for";
  if (idle_ticks_ > time.timeout / 16) return "its primary proposed nothing while requests waited";
  // Blame an unfair slot only briefly: the wait for the next slot says little about the last one.
  const bool is_recent = time.now - last_proposal_ < time.timeout / 8;
  large_idle_ticks_ = sight.cooldown || large_waiting_.empty() ? 0 : large_idle_ticks_ + 1;
  const bool is_large_left_out = is_large_unfair_ || large_idle_ticks_ > time.timeout / 4 + 2 * time.round_trip;
  const bool is_left_out = is_large_left_out || (turns_.is_unfair() && somebody_waits(requests, time));
  if (is_left_out && is_recent) return "its primary served others first";
  return {};
}

void PrimaryMonitor::tick(const Sight& sight, const RequestQueue& requests, Time time) {
  const std::string_view reason = find_reason(sight, requests, time);
  if (!reason.empty()) {
    why_ = reason;
    doubt_ticks_ = time.timeout;
  } else if (doubt_ticks_ > 0) {
    --doubt_ticks_;
  }
}

// Faults that add up to half a timeout are too many. A brief fault may be chance, so four good ticks cancel one bad
// tick.
std::string_view PrimaryMonitor::find_reason(const Sight& sight, const RequestQueue& requests, Time time) {
  if (sight.counts) {
    const std::string_view seen = fault(sight, requests, time);
    if (!seen.empty()) {
      faults_ += kFault;
      last_fault_ = seen;
    } else if (faults_ > 0) {
      --faults_;
    }
  }
  lead_.follow(time.round_trip);
  lead_.tick(requests, time.now, sight.passed, sight.follows, sight.has_lost_one);
  if (faults_ >= kFault * time.timeout / 2) return last_fault_;
  // Even short pauses are too much if they take more than half of the time.
  if (pauses_ >= 5 * time.timeout / 8) return "its primary kept requests waiting most of the time";
  if (requests.is_late(time.now, time.timeout)) return "a request waited too long";
  return {};
}

bool PrimaryMonitor::is_turn_over() const { return lead_.is_over() && !mutant(Mutant::slow_ways_unseen); }

void PrimaryMonitor::left_view() {
  turns_.left_view();
  lead_.begin();
  large_ = {};
  large_waiting_.clear();
  lines_.clear();
  is_large_unfair_ = lied_ = false;
  large_idle_ticks_ = 0;
  faults_ = unsaid_ticks_ = idle_ticks_ = pauses_ = doubt_ticks_ = 0;
}

}  // namespace breakwater::pbft
