#include "pbft/liveness/fairness_monitor.hpp"

#include <algorithm>

#include "core/admission/request_queue.hpp"
#include "core/mutant.hpp"

namespace breakwater::pbft {

namespace {

bool detects_starved_clients() { return !mutant(Mutant::others_first); }

}  // namespace

std::uint64_t StarvationTracker::proposed(const Work& served, std::span<const ClientId> left_out, std::size_t clients) {
  std::uint64_t work = 0;
  for (const auto& [client, its] : served) work += its;
  Work since_turn;
  std::uint64_t max_missed = 0;
  for (const ClientId client : left_out) {
    if (served.contains(client)) continue;
    const std::uint64_t passed_over = since_turn_[client] + work / clients;
    since_turn.emplace(client, passed_over);
    max_missed = std::max(max_missed, passed_over);
  }
  since_turn_ = std::move(since_turn);
  return max_missed;
}

// A backup does not see the clients that wait only at the primary, and there may be more of them than a slot has
// places. So it counts all that had one of the last requests, as many as can wait at once.
std::size_t FairnessMonitor::count_clients(std::span<const ClientId> left_out) {
  std::erase_if(last_request_, [&](const auto& client) { return requests_ - client.second > kMaxWaitingRequests; });
  return last_request_.size() +
         std::ranges::count_if(left_out, [&](ClientId id) { return !last_request_.contains(id); });
}

void FairnessMonitor::proposed(const Batch& batch, std::span<const ClientId> left_out) {
  StarvationTracker::Work served;
  std::uint64_t work = 0;
  for (const RequestPtr& request : batch.requests) {
    if (RequestQueue::is_large(*request)) continue;
    served[request->client] += work_of(*request);
    work += work_of(*request);
  }
  requests_ += batch.requests.size();
  for (const auto& [client, its] : served) last_request_[client] = requests_;
  const std::size_t clients = left_out.empty() ? 0 : count_clients(left_out);

  // Half of a short slot, sixteen places, is shared equally by all clients.
  constexpr std::uint32_t kMinHalf = 16;
  const std::uint64_t for_all = kMinRequestWork * std::min(max_batch_requests_, 4 * kMinHalf) / 4;
  // Turns are not even from one slot to the next, and a large request takes longer than a small one.
  const std::uint64_t uneven = 8 * std::max(kMinRequestWork, work / std::max<std::size_t>(1, batch.requests.size()));
  std::map<ClientId, std::uint64_t> owed;
  bool is_starved = starvation_.proposed(served, left_out, clients) > uneven;
  for (const ClientId client : left_out) {
    const std::uint64_t due = owed_[client] + for_all / clients;
    owed[client] = due - std::min(due, served[client]);
    is_starved |= owed[client] > uneven;
  }
  owed_ = std::move(owed);

  // This threshold leaves a margin. If a batch has few places, only the turns can show unfairness.
  constexpr std::uint64_t kFull = kMinFullBatch * kMinRequestWork;
  const bool is_full = work >= kFull || max_batch_requests_ * kMinRequestWork <= kFull;
  is_unfair_ = !left_out.empty() && (!is_full || is_starved) && detects_starved_clients();
}

void FairnessMonitor::left_view() {
  owed_.clear();
  starvation_.clear();
  is_unfair_ = false;
}

}  // namespace breakwater::pbft
