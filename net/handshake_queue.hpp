// Connections that wait for the next step of their handshake. Internal to net/.
#pragma once

#include <algorithm>
#include <chrono>

#include "replication/connections.hpp"

namespace breakwater {

// A step costs a key exchange or two, and anybody can ask for one. So steps have a pace, and lanes take turns. Within a
// lane the newest goes first: in a flood the oldest is displaced before its second step. No sockets; one thread.
class HandshakeQueue {
 public:
  using Clock = std::chrono::steady_clock;
  using Lane = std::pair<std::string, bool>;  // the address, and whether the first step is done

  void add(const Lane& lane, Connections::Id id) { lanes_[lane].insert(id); }
  void remove(const Lane& lane, Connections::Id id) {
    const auto found = lanes_.find(lane);
    if (found != lanes_.end() && found->second.erase(id) > 0 && found->second.empty()) lanes_.erase(found);
  }

  // When the next step may be taken; never, while nobody waits.
  Clock::time_point due() const { return lanes_.empty() ? Clock::time_point::max() : due_; }
  std::optional<Connections::Id> take(Clock::time_point now) {
    if (now < due()) return std::nullopt;
    constexpr Clock::duration kSecond = std::chrono::seconds(1);
    due_ = std::max(due_, now - kSecond) + kSecond / kHandshakeStepsPerS;
    auto lane = lanes_.upper_bound(last_);
    if (lane == lanes_.end()) lane = lanes_.begin();
    last_ = lane->first;
    const Connections::Id id = *lane->second.rbegin();
    remove(last_, id);
    return id;
  }

 private:
  std::map<Lane, std::set<Connections::Id>> lanes_;
  Lane last_;
  Clock::time_point due_;
};

}  // namespace breakwater
