// The queue of client requests that wait for a slot. Clients take turns, by the work that each has been served.
#include "core/admission/request_queue.hpp"

#include <algorithm>

#include "breakwater/state_machine.hpp"
#include "core/assert.hpp"
#include "core/mutant.hpp"
#include "core/sessions/sessions.hpp"

namespace breakwater {

namespace {
RequestKey first_of_session(const RequestKey& key) { return {key.first, number_in(session_of(key.second), 0)}; }
RequestKey last_of_session(const RequestKey& key) { return {key.first, end_of_session(key.second)}; }
}  // namespace

std::size_t RequestQueue::unproposed_of(ClientId client) const {
  return backlogs_.contains(client) ? backlogs_.at(client).by_arrival.size() : 0;
}

std::uint64_t RequestQueue::unproposed_work_of(ClientId client) const {
  const auto backlog = backlogs_.find(client);
  return backlog == backlogs_.end() ? 0 : backlog->second.work;
}

const RequestQueue::Backlogs::value_type& RequestQueue::largest_backlog() const {
  return *std::ranges::max_element(backlogs_, {}, [](const auto& entry) { return entry.second.work; });
}

std::optional<RejectReason> RequestQueue::refusal(const RequestHead& request) const {
  const Key key{request.client, request.number};
  if (holds(key)) return RejectReason::already_pending;
  const std::uint64_t own = unproposed_work_of(request.client) + request.work;
  const auto is_session_idle = [&] {
    return waiting_.lower_bound(first_of_session(key)) == waiting_.upper_bound(last_of_session(key));
  };
  if (own > kCreditWindow && (own > 2 * kCreditWindow || !is_session_idle())) return RejectReason::client_window_full;
  if (work_ + request.work <= kMaxWaitingWork) return std::nullopt;
  const bool another_has_more = unproposed_ > 0 && largest_backlog().second.work > own;
  if (!another_has_more || mutant(Mutant::latecomer_refused)) return RejectReason::overloaded;
  return std::nullopt;
}

// If the queue is full, refusal() has found more unproposed work than `request` has. So there is enough to drop.
std::size_t RequestQueue::add(RequestPtr request) {
  const RequestHead head = *request;
  std::size_t dropped = 0;
  for (; work_ + head.work > kMaxWaitingWork; ++dropped) {
    const auto& [client, backlog] = largest_backlog();
    erase(waiting_.find({client, backlog.by_arrival.rbegin()->second}));
  }
  const auto [entry, added] =
      waiting_.emplace(Key{head.client, head.number}, Waiting{std::move(request), arrivals_++, Stage::proposed});
  BW_ASSERT(added);
  work_ += head.work;
  set_stage(entry->second, Stage::unproposed);
  return dropped;
}

void RequestQueue::set_stage(Waiting& entry, Stage stage) {
  const bool was_unproposed = std::exchange(entry.stage, stage) == Stage::unproposed;
  if (was_unproposed == (stage == Stage::unproposed)) return;
  const Request& request = *entry.request;
  Backlog& backlog = backlogs_[request.client];
  if (was_unproposed) {
    --unproposed_;
    backlog.work -= work_of(request);
    backlog.by_arrival.erase(entry.arrival);
    if (!backlog.by_arrival.empty()) return;
    backlogs_.erase(request.client);
    order_.leave(request.client);
  } else {
    ++unproposed_;
    backlog.work += work_of(request);
    backlog.by_arrival.emplace(entry.arrival, request.number);
    order_.enter(request.client);
  }
}

std::vector<RequestPtr> RequestQueue::take_batch(std::size_t max_requests, std::optional<std::uint64_t> quantum) {
  constexpr std::size_t kFraming = 4 + 8 + Signature::kSize + 4;  // the bytes that a batch adds to each request
  constexpr std::size_t kBytesPerCommand = 64;  // otherwise ten thousand short commands would fit one slot
  const std::uint64_t end = quantum ? order_.next_turn() + *quantum : UINT64_MAX;
  std::vector<RequestPtr> batch;
  for (std::size_t bytes = 0; batch.size() < max_requests && bytes < kMaxProposedBytes;) {
    const std::optional<ClientId> client = order_.next(end);
    if (!client) break;
    const Backlog& backlog = backlogs_.at(*client);
    const bool is_flood = backlog.by_arrival.size() > kSessionWindow;  // more than a correct session has in flight
    const std::uint64_t least_cost = quantum && is_flood ? *quantum : 0;
    Waiting& entry = waiting_.at({*client, backlog.by_arrival.begin()->second});
    set_stage(entry, Stage::proposed);
    const std::size_t size = entry.request->body.size() + kBytesPerCommand * count_commands(entry.request->body);
    const std::uint64_t cost = kMinRequestWork + size + std::exchange(deferred_cost_[*client], 0);
    order_.charge(*client, std::max(cost, least_cost));
    bytes += kFraming + size;
    batch.push_back(entry.request);
  }
  return batch;
}

bool RequestQueue::is_unproposed(const Key& key) const {
  const auto it = waiting_.find(key);
  return it != waiting_.end() && it->second.stage == Stage::unproposed;
}

void RequestQueue::mark_proposed(const Key& key) {
  const auto it = waiting_.find(key);
  if (it != waiting_.end() && it->second.stage == Stage::unproposed) set_stage(it->second, Stage::proposed);
}

void RequestQueue::forget_proposals() {
  for (auto& [key, entry] : waiting_) {
    if (entry.stage == Stage::proposed) set_stage(entry, Stage::unproposed);
  }
}

void RequestQueue::decided(const Key& key) {
  if (const auto it = waiting_.find(key); it != waiting_.end()) set_stage(it->second, Stage::decided);
}

void RequestQueue::executed(const BatchPtr& batch, const Execution& execution) {
  if (batch == nullptr) return;
  for (const Key& key : batch->keys) {
    if (const auto it = waiting_.find(key); it != waiting_.end()) erase(it);
  }
  // Converts extra work into bytes: a slot's whole budget of extra work costs as much as two of the largest requests.
  for (const auto& [client, work] : execution.extra_work)
    deferred_cost_[client] = std::min(work, kMaxExtraWork) * 2 * kMaxRequestBodyBytes / kMaxExtraWork;
  for (const auto& [client, spent] : execution.spent) {
    auto it = waiting_.lower_bound({client, RequestNumber(0)});
    while (it != waiting_.end() && it->first.first == client)
      it = spent.contains(it->first.second) ? erase(it) : waiting_.upper_bound(last_of_session(it->first));
  }
}

bool RequestQueue::remove(const Request& request) {
  const auto it = waiting_.find({request.client, request.number});
  if (it == waiting_.end() || it->second.request.get() != &request) return false;
  erase(it);
  return true;
}

std::vector<RequestPtr> RequestQueue::undecided() const {
  std::vector<RequestPtr> requests;
  for (const auto& [key, entry] : waiting_) {
    if (entry.stage != Stage::decided) requests.push_back(entry.request);
  }
  return requests;
}

std::vector<ClientId> RequestQueue::waiting_clients() const {
  std::vector<ClientId> clients;
  for (auto it = waiting_.begin(); it != waiting_.end();) {
    const bool waits = it->second.stage != Stage::decided;
    if (waits) clients.push_back(it->first.first);
    it = waits ? waiting_.upper_bound({it->first.first, RequestNumber(UINT64_MAX)}) : std::next(it);
  }
  return clients;
}

RequestQueue::Requests::iterator RequestQueue::erase(Requests::iterator it) {
  set_stage(it->second, Stage::decided);
  work_ -= work_of(*it->second.request);
  return waiting_.erase(it);
}

}  // namespace breakwater
