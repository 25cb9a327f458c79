// How requests enter. Every replica queues them, and a backup relays them to the primary. OSDI '99, section 4.1.
#include <algorithm>

#include "core/admission/shares.hpp"
#include "core/mutant.hpp"
#include "pbft/engine.hpp"

namespace breakwater::pbft {

namespace {

bool other_timers_run_on() { return !mutant(Mutant::timer_reset_by_any); }

}  // namespace

void PbftEngine::submit(Verified<RequestPtr> request, bool relayed) {
  if (const auto reason = admit(**request)) return reject(*reason, "request", std::nullopt);
  enqueue(*request, relayed);
}

// A relay into a full window displaces a request whose signature was checked too. We cannot charge the backup for that,
// because the client may have filled the window. So each backup gets one such relay for each window in a tick.
// It gets kLowestRelays more for numbers below all others there.
std::optional<PbftEngine::RelayQuotaKey> PbftEngine::relay_quota_key_of(const RelayedRequest& m) const {
  const Request& request = *m.request;
  if (!requests_.is_window_full(request)) return std::nullopt;
  return RelayQuotaKey{m.sender(), request.client, RequestQueue::is_large(request), requests_.would_be_next(request)};
}

std::optional<RejectReason> PbftEngine::admit_relay(const RelayedRequest& m) const {
  if (!is_primary()) return RejectReason::not_primary;
  if (const auto reason = admit(*m.request)) return reason;
  const std::optional<RelayQuotaKey> place = relay_quota_key_of(m);
  const auto taken = place ? relay_quota_used_.find(*place) : relay_quota_used_.end();
  if (taken == relay_quota_used_.end() || (place->is_lowest && taken->second < kLowestRelays)) return std::nullopt;
  return RejectReason::client_window_full;
}

void PbftEngine::on_relayed_request(const RelayedRequest& m) {
  if (const std::optional<RelayQuotaKey> place = relay_quota_key_of(m)) ++relay_quota_used_[*place];
  enqueue(m.request, true);
}

void PbftEngine::enqueue(RequestPtr request, bool relayed) {
  // Only the primary takes relayed requests. When a client retries, it sends its request to every replica itself.
  if (relayed && !is_primary()) return reject(RejectReason::not_primary, "relayed-request", std::nullopt);
  const RequestQueue::Key key{request->client, request->number};
  for (std::size_t displaced = requests_.add(std::move(request)).size(); displaced > 0; --displaced) {
    reject(RejectReason::overloaded, "request", std::nullopt);
  }
  if (is_proposed(key)) requests_.mark_proposed(key);
  batcher_.asked(requests_, key.first);
  if (view_changing_ || is_primary()) return;
  requests_.relay(key);
  relay();
}

// Whether the request is in an undecided slot of this view, with no gap before that slot.
bool PbftEngine::is_proposed(const RequestQueue::Key& key) const {
  const auto end = log_.upper_bound(std::max(proposed_, delivered_));
  return std::any_of(log_.upper_bound(delivered_), end, [&](const auto& entry) {
    const Slot& slot = entry.second;
    if (!slot.pre_prepare || slot.batch == nullptr || slot.pre_prepare->statement.view != view_) return false;
    return std::ranges::binary_search(slot.batch->keys, key);
  });
}

// Relays only a few requests per tick. Whole windows of large requests from every backup would keep the primary from
// proposing.
void PbftEngine::relay() {
  constexpr std::int64_t kMinBytes = 512;  // the fixed cost of a request, however small
  for (const bool large : {false, true}) {
    std::int64_t& budget = relay_budget_[large ? 1 : 0];
    while (budget > 0) {
      RequestPtr request = requests_.take_relay(large, request_clock_.now());
      if (request == nullptr) break;
      if (!requests_.is_unproposed({request->client, request->number})) continue;
      budget -= kMinBytes + static_cast<std::int64_t>(request->body.size());
      send_now(std::make_shared<RelayedRequest>(config_.self, std::move(request)), config_.primary_of(view_));
    }
  }
}

// Relays the waiting requests to the new primary, each with a fresh timer.
void PbftEngine::resume_requests() {
  if (is_primary()) return;
  requests_.relay_all();
  relay();
}

// The timers of other requests run on. Otherwise a primary could censor one client.
void PbftEngine::stop_timers_of(const Batch& batch) {
  for (const RequestPtr& request : batch.requests) requests_.decided({request->client, request->number});
  if (other_timers_run_on()) return;
  requests_.disarm_all();
  requests_.arm_all(request_clock_.now());
}

void PbftEngine::tick_requests() {
  relay_quota_used_.clear();
  for (std::int64_t& budget : relay_budget_) budget = std::min<std::int64_t>(budget, 0) + kMaxRelayedBytes;
  request_clock_.tick(stable_ > delivered_, timeout_ticks());
  if (request_clock_.runs())
    requests_.relay_again(request_clock_.now(), std::max<std::uint64_t>(1, monitor_time().max_response_time()));
  relay();
}

}  // namespace breakwater::pbft
