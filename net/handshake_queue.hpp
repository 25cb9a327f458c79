// Connections that wait for the next step of their handshake. Internal to net/.
#pragma once

#include <algorithm>
#include <chrono>

#include "replication/connections.hpp"

namespace breakwater {

// A step costs one or two key exchanges, and anybody can trigger one. So steps are rate-limited, and lanes take turns.
// Within a lane the newest connection goes first, because in a flood the oldest is displaced before its second step. No
// sockets; one thread.
class HandshakeQueue {
 public:
  using Clock = std::chrono::steady_clock;
  using Lane = std::pair<std::string, bool>;  // the address, and whether the first step is done

  void add(const Lane& lane, Connections::Id id) { lanes_[lane].insert(id); }
  void remove(const Lane& lane, Connections::Id id) {
    const auto found = lanes_.find(lane);
    if (found != lanes_.end() && found->second.erase(id) > 0 && found->second.empty()) lanes_.erase(found);
  }

  // The earliest time for the next step, or the maximum time if no connection waits.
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
