#include "replica/peer_service.hpp"

#include "core/mutant.hpp"
#include "core/transfer_messages.hpp"

namespace breakwater {

namespace {
bool charges_requesters() { return !mutant(Mutant::askers_not_charged); }
}  // namespace

bool PeerService::is_peer_request(const Message& message) {
  return message.name() == "status" || message.name() == "follow" ||
         dynamic_cast<const StateRequest*>(&message) != nullptr;
}

bool PeerService::ask(Verified<MessagePtr> question) {
  const ReplicaId peer = (*question)->sender();
  return push(peer, std::move(question));
}

bool PeerService::ask(const ArchiveRead& read) {
  const auto waiting = reads_.find(read.to);
  if (waiting == reads_.end()) {
    reads_.emplace(read.to, read);
    return push(read.to, PendingRead{});
  }
  // The slots sent in the meantime may still be on their way, so do not send them twice.
  const SequenceNumber reached = waiting->second.first;
  waiting->second = read;
  if (read.first < reached && reached <= read.last) waiting->second.first = reached;
  return true;
}

bool PeerService::push(ReplicaId peer, Item item) {
  const auto dropped = queue_.push(peer, std::move(item), 1);
  if (!dropped) return true;
  if (std::holds_alternative<PendingRead>(dropped->item)) reads_.erase(dropped->key);
  return false;
}

std::optional<PeerService::Turn> PeerService::next() {
  if (spent_ >= bytes_per_tick_) return std::nullopt;
  auto entry = queue_.take();
  if (!entry) return std::nullopt;
  if (auto* question = std::get_if<Verified<MessagePtr>>(&entry->item)) return Turn{entry->key, std::move(*question)};
  return Turn{entry->key, reads_.extract(entry->key).mapped()};
}

void PeerService::charge(ReplicaId peer, std::size_t bytes) {
  const std::size_t cost = kAnswerCost + bytes;
  spent_ += cost;
  if (charges_requesters()) queue_.charge(peer, cost);
}

}  // namespace breakwater
