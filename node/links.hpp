// Fault injection: cuts a replica's links to its peers, or makes them slow or lossy.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <set>

#include "net/codec.hpp"
#include "replication/random.hpp"

namespace breakwater {

// A cut works in both directions. Delay and loss hit what this replica sends. As on TCP, frames keep their order. A
// restart forgets all of it. One thread.
class Links {
 public:
  using Clock = std::chrono::steady_clock;
  using Send = std::function<void(ReplicaId to, ByteView frame)>;
  static constexpr std::size_t kMostHeldBytes = std::size_t{32} << 20;  // for each peer; more is lost

  explicit Links(std::uint64_t seed) : random_(seed) {}

  // Changes the named links. Returns false if they were like that already.
  bool set(const LinkOrder& order);
  void keep_only(const Quorums& members) {
    std::erase_if(faults_, [&](const auto& fault) { return !members.has(fault.first); });
  }
  bool is_cut(ReplicaId peer) const { return faults_.contains(peer) && faults_.at(peer).is_cut(); }
  bool is_faulty(ReplicaId peer) const { return faults_.contains(peer) || held_.contains(peer); }
  std::set<ReplicaId> peers(bool cut) const;  // those that are cut off, or else those whose link is slow or lossy

  // Takes a frame for a faulty link. Unless it is lost, release() sends it.
  void hold(ReplicaId to, ByteView frame, Clock::time_point now);
  void release(Clock::time_point now, const Send& send);
  Clock::time_point due() const;

 private:
  struct Held {
    std::deque<std::pair<Clock::time_point, Bytes>> frames;  // never empty
    std::size_t bytes = 0;
  };
  std::map<ReplicaId, LinkFault> faults_;
  std::map<ReplicaId, Held> held_;
  Random random_;
};

}  // namespace breakwater
