#include "pbft/turn_monitor.hpp"

#include <algorithm>

#include "replication/mutant.hpp"
#include "replication/request_queue.hpp"

namespace breakwater::pbft {

namespace {

bool notices_clients_left_out() { return !mutant(Mutant::others_first); }

}  // namespace

std::uint64_t TurnsOfOthers::proposed(const Work& served, std::span<const ClientId> left_out) {
  std::uint64_t work = 0;
  for (const auto& [client, its] : served) work += its;
  Work since_turn;
  std::uint64_t most = 0;
  for (const ClientId client : left_out) {
    if (served.contains(client)) continue;
    const std::uint64_t passed_over = since_turn_[client] + work / (served.size() + left_out.size());
    since_turn.emplace(client, passed_over);
    most = std::max(most, passed_over);
  }
  since_turn_ = std::move(since_turn);
  return most;
}

void TurnMonitor::proposed(const Batch& batch, std::span<const ClientId> left_out) {
  TurnsOfOthers::Work served;
  std::uint64_t work = 0;
  for (const RequestPtr& request : batch.requests) {
    if (RequestQueue::is_large(*request)) continue;
    served[request->client] += work_of(*request);
    work += work_of(*request);
  }
  const auto is_served = [&](ClientId client) { return served.contains(client); };
  const std::size_t clients = served.size() + left_out.size() - std::ranges::count_if(left_out, is_served);

  // Half of a short slot, sixteen places, is shared equally by all clients.
  constexpr std::uint32_t kLeastHalf = 16;
  const std::uint64_t for_all = kLeastRequestWork * std::min(max_batch_requests_, 4 * kLeastHalf) / 4;
  // Turns are not even from one slot to the next, and a large request takes longer than a small one.
  const std::uint64_t uneven = 8 * std::max(kLeastRequestWork, work / std::max<std::size_t>(1, batch.requests.size()));
  std::map<ClientId, std::uint64_t> owed;
  bool is_starved = turns_of_others_.proposed(served, left_out) > uneven;
  for (const ClientId client : left_out) {
    const std::uint64_t due = owed_[client] + for_all / clients;
    owed[client] = due - std::min(due, served[client]);
    is_starved |= owed[client] > uneven;
  }
  owed_ = std::move(owed);

  // This threshold leaves a margin. If a batch has few places, only the turns can show unfairness.
  constexpr std::uint64_t kFull = 24 * kLeastRequestWork;
  const bool is_full = work >= kFull || max_batch_requests_ * kLeastRequestWork <= kFull;
  is_unfair_ = !left_out.empty() && (!is_full || is_starved) && notices_clients_left_out();
}

void TurnMonitor::left_view() {
  owed_.clear();
  turns_of_others_.clear();
  is_unfair_ = false;
}

}  // namespace breakwater::pbft
