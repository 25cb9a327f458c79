// How requests enter. Every replica queues them, and a backup relays them to the primary. OSDI '99, section 4.1.
#include <algorithm>

#include "pbft/engine.hpp"

namespace breakwater::pbft {

// During a view change, the request goes to the next primary.
void PbftEngine::submit(Verified<RequestPtr> request, bool) {
  if (const auto reason = admit(**request)) return reject(*reason);
  enqueue(*request);
  if (requests_.is_unproposed({(*request)->client, (*request)->number})) relay(*request);
}

// Any replica takes a relayed request, because it may be the next primary without knowing it yet.
void PbftEngine::enqueue(RequestPtr request) {
  const RequestQueue::Key key{request->client, request->number};
  for (std::size_t displaced = requests_.add(std::move(request)); displaced > 0; --displaced) {
    reject(RejectReason::overloaded);
  }
  if (is_proposed(key)) requests_.mark_proposed(key);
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

void PbftEngine::relay(RequestPtr request) {
  if (is_primary()) return;
  send_now(std::make_shared<RelayedRequest>(config_.self, std::move(request)), config_.primary_of(view_));
}

// Relays the undecided requests of `clients`, which are ascending. They share a limit in equal parts, because full
// queues from all backups would delay the votes. A client's first request always goes.
void PbftEngine::relay_requests_of(std::span<const ClientId> clients) {
  constexpr std::size_t kMaxRelayedBytes = 1024 * 1024;
  if (clients.empty() || is_primary()) return;
  std::map<ClientId, std::size_t> bytes;
  for (RequestPtr& request : requests_.undecided()) {
    std::size_t& relayed = bytes[request->client];
    if (relayed > kMaxRelayedBytes / clients.size() || !std::ranges::binary_search(clients, request->client)) continue;
    relayed += Signature::kSize + request->body.size();
    relay(std::move(request));
  }
}

// A relay may be lost or refused. So it is repeated three times before the client's timer expires, and so on after
// that.
void PbftEngine::tick_requests() {
  std::vector<ClientId> clients = requests_.waiting_clients();
  timers_.tick(clients);
  std::erase_if(clients, [&](ClientId client) { return timers_.waited(client) % (timeout_ticks() / 4 + 1) != 0; });
  relay_requests_of(clients);
}

}  // namespace breakwater::pbft
