#include "pbft/liveness/requests.hpp"

#include <algorithm>

namespace breakwater::pbft {

void Requests::submit(RequestPtr request) {
  if (const auto reason = queue_.refusal(*request)) return outbox_.reject(*reason);
  enqueue(request);
  if (queue_.is_unproposed({request->client, request->number})) relay(std::move(request));
}

void Requests::enqueue(RequestPtr request) {
  const RequestKey key{request->client, request->number};
  for (std::size_t displaced = queue_.add(std::move(request)); displaced > 0; --displaced)
    outbox_.reject(RejectReason::overloaded);
  if (is_proposed(key)) queue_.mark_proposed(key);
}

// Whether the request is in an undecided slot of this view, with no gap before that slot.
bool Requests::is_proposed(const RequestKey& key) const {
  const SequenceNumber delivered = decisions_.delivered();
  const auto holds_it = [&](const auto& entry) {
    return entry.second.batch != nullptr && std::ranges::binary_search(entry.second.batch->keys, key);
  };
  const SlotLog::Slots& slots = log_.slots();
  return std::any_of(slots.upper_bound(delivered), slots.upper_bound(std::max(proposed_, delivered)), holds_it);
}

void Requests::relay(RequestPtr request) {
  if (view_.is_primary()) return;
  outbox_.send_now(std::make_shared<RelayedRequest>(config_.self, std::move(request)), view_.primary());
}

// The clients get equal shares of a byte limit, because full queues from all backups would delay the votes. A client's
// first request is always relayed.
void Requests::relay_all_of(std::span<const ClientId> clients) {
  constexpr std::size_t kMaxRelayedBytes = 1024 * 1024;
  if (clients.empty() || view_.is_primary()) return;
  std::map<ClientId, std::size_t> bytes;
  for (RequestPtr& request : queue_.undecided()) {
    std::size_t& relayed = bytes[request->client];
    if (relayed > kMaxRelayedBytes / clients.size() || !std::ranges::binary_search(clients, request->client)) continue;
    relayed += Signature::kSize + request->body.size();
    relay(std::move(request));
  }
}

// A request counts as proposed only when its slot and all earlier slots are proposed. Otherwise a Byzantine primary
// could make it wait behind a gap.
void Requests::note_proposals() {
  for (proposed_ = std::max(proposed_, decisions_.delivered());; proposed_ = proposed_.next()) {
    const Slot* const next = log_.find(proposed_.next());
    if (next == nullptr || (!next->has_body() && !next->decided)) return;
    if (next->batch == nullptr) continue;
    for (const RequestKey& key : next->batch->keys) queue_.mark_proposed(key);
  }
}

void Requests::note_decided(const BatchPtr& batch) {
  if (batch == nullptr) return;
  for (const RequestKey& key : batch->keys) queue_.decided(key);
}

void Requests::forget_proposals() {
  queue_.forget_proposals();
  proposed_ = decisions_.delivered();
}

}  // namespace breakwater::pbft
