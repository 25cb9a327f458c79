// Fault injection: cuts a replica's links to its peers and clients, or makes them slow, thin or lossy.
#pragma once

#include <algorithm>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <set>

#include "core/random.hpp"
#include "net/codec/client.hpp"
#include "net/transport/transport.hpp"

namespace breakwater {

// A cut works in both directions. Between replicas, delay and loss apply to what this replica sends; for clients, to
// both directions. As on TCP, frames keep their order. A restart heals all links. One thread.
class LinkFaults {
 public:
  using Clock = std::chrono::steady_clock;
  using Send = std::function<void(ReplicaId to, ByteView frame)>;
  using ClientSend = std::function<void(const FromClient& client, ByteView frame)>;
  enum class Direction : std::uint8_t { from_clients, to_clients };
  static constexpr std::size_t kMaxHeldBytes = std::size_t{32} << 20;  // for each peer or direction; more is lost

  // The frames that the rules of a scenario delay. Later frames may overtake them.
  template <class Address>
  class Delayed {
   public:
    void hold(const Address& address, ByteView frame, Clock::time_point until) {
      if (!frames_.empty() && bytes_ + frame.size() > kMaxHeldBytes) return;
      frames_.emplace(until, std::pair(address, Bytes(frame.begin(), frame.end())));
      bytes_ += frame.size();
    }
    void release(Clock::time_point now, const auto& send) {
      for (; !frames_.empty() && due() <= now; frames_.erase(frames_.begin())) {
        const auto& [address, frame] = frames_.begin()->second;
        bytes_ -= frame.size();
        send(address, frame);
      }
    }
    Clock::time_point due() const { return frames_.empty() ? Clock::time_point::max() : frames_.begin()->first; }

   private:
    std::multimap<Clock::time_point, std::pair<Address, Bytes>> frames_;
    std::size_t bytes_ = 0;
  };
  Delayed<ReplicaId> delayed_messages;
  Delayed<FromClient> delayed_requests;
  Delayed<ClientRoute> delayed_replies;

  explicit LinkFaults(std::uint64_t seed) : random_(seed) {
    for (auto& queues : clients_) queues.emplace_back();
  }

  // Changes the named links. Returns false if they had these faults already.
  bool set(const SetLinkFaults& faults);
  void keep_only(const Quorums& members) {
    std::erase_if(peers_, [&](const auto& peer) { return !members.has(peer.first); });
  }
  std::map<ReplicaId, std::uint16_t> twins;  // by peer: the port of its twin, a second process with the same key
  // Whether nothing from `peer` arrives. A peer and its twin cannot be told apart, so both links must be cut.
  bool is_cut(ReplicaId peer) const {
    const bool reaches_twin = twins.contains(peer) && !is_cut(kFirstTwin.plus(peer.value));
    return peers_.contains(peer) && peers_.at(peer).fault.is_cut() && !reaches_twin;
  }
  bool is_cut(ClientId client) const { return cut_clients_.contains(client); }
  // All regions and both directions lose the same share.
  bool are_clients_cut() const { return clients_.front().front().fault.is_cut(); }
  bool is_faulty(ReplicaId peer) const { return peers_.contains(peer) && peers_.at(peer).is_faulty(); }
  bool is_faulty(Direction direction) const {
    return std::ranges::any_of(clients_[std::to_underlying(direction)], &DelayQueue::is_faulty);
  }
  std::set<ReplicaId> peers(bool cut) const;  // the peers that are cut off, or else those on slow or lossy links

  // These queue a frame on a faulty link. Unless the link loses the frame, release() passes it on when it is due.
  void hold(ReplicaId to, ByteView frame, Clock::time_point now) { hold(peers_[to], {}, frame, now); }
  void hold(Direction direction, const FromClient& client, ByteView frame, Clock::time_point now) {
    hold(clients_[std::to_underlying(direction)][region_of(client.client, regions_)], client, frame, now);
  }
  void release(Clock::time_point now, const Send& send);
  void release(Direction direction, Clock::time_point now, const ClientSend& send) {
    for (DelayQueue& queue : clients_[std::to_underlying(direction)]) queue.release(now, send);
  }
  void drop(Direction direction) {
    release(direction, Clock::time_point::max(), [](auto&&...) {});
  }

  // An answer's delay depends on its client's region. So while there are several, this remembers who has each route.
  void note_route(const FromClient& from);
  FromClient client_at(const ClientRoute& route) const;
  Clock::time_point due() const;

 private:
  struct DelayedFrame {
    Clock::time_point due;
    FromClient client;
    Bytes frame;
  };
  struct DelayQueue {
    LinkFault fault;
    std::deque<DelayedFrame> held;
    std::size_t bytes = 0;
    Clock::time_point free_at{};  // when a link with a bandwidth has sent all that it holds

    bool is_faulty() const { return fault != LinkFault{} || !held.empty(); }
    bool set(LinkFault next);
    void release(Clock::time_point now, const ClientSend& send);
    Clock::time_point due() const { return held.empty() ? Clock::time_point::max() : held.front().due; }
  };
  void hold(DelayQueue& queue, const FromClient& client, ByteView frame, Clock::time_point now);

  std::map<ReplicaId, DelayQueue> peers_;
  std::array<std::deque<DelayQueue>, 2> clients_;  // by direction and region; a former region keeps its queue
  std::size_t regions_ = 1;
  std::map<Bytes, ClientId> routes_;
  std::set<ClientId> cut_clients_;
  Random random_;
};

}  // namespace breakwater
