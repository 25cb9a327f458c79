// Queues the requests of peers: for missing protocol messages, archived slots, or parts of a checkpoint's state.
#pragma once

#include <map>
#include <variant>

#include "core/admission/fair_queue.hpp"
#include "core/admission/shares.hpp"
#include "core/engine.hpp"

namespace breakwater {

// A request of a hundred bytes can make the receiver read, hash and send megabytes. So requests are answered one at a
// time, within a shared budget per tick. Each peer is charged for what it asks for, even if that does not exist. A peer
// that asks for little is answered at once. No I/O, no clock; one thread.
class PeerService {
 public:
  struct Turn {
    ReplicaId peer;
    std::variant<Verified<MessagePtr>, ArchiveRead> question;
  };

  explicit PeerService(std::size_t bytes_per_tick = kServicePerTick) : bytes_per_tick_(bytes_per_tick) {}

  // True for a state request, for a learner's catch-up request, and for a status of any engine (which asks for whatever
  // its sender lacks).
  static bool is_peer_request(const Message& message);

  // Returns false if a request had to be dropped, possibly this one. The peer with the longest queue loses it.
  bool ask(Verified<MessagePtr> question);
  // Replaces the unfinished part of an earlier read for that peer.
  bool ask(const ArchiveRead& read);
  void tick() { spent_ -= std::min(spent_, bytes_per_tick_); }

  // Returns the next peer and its request. Returns nothing if no peer waits, or this tick's budget is spent.
  std::optional<Turn> next();
  // Charges the peer for the bytes read and sent for the last answer, plus kAnswerCost.
  void charge(ReplicaId peer, std::size_t bytes);

  std::size_t waiting() const { return queue_.size(); }

 private:
  struct PendingRead {};  // a turn for the peer's entry in `reads_`
  using Item = std::variant<Verified<MessagePtr>, PendingRead>;
  bool push(ReplicaId peer, Item item);

  const std::size_t bytes_per_tick_;
  FairQueue<ReplicaId, Item> queue_{{kMaxWaitingPeerQueries, kMaxWaitingPeerQueries}};
  std::map<ReplicaId, ArchiveRead> reads_;
  std::size_t spent_ = 0;  // in this tick, plus the excess of earlier ticks
};

}  // namespace breakwater
