// Connections that wait for the next step of their handshake. Internal to net/.
#pragma once

#include <algorithm>
#include <chrono>
#include <list>

#include "net/transport/connection_table.hpp"

namespace breakwater {

// A step costs one or two key exchanges, and anybody can trigger one. So steps are rate-limited. Lanes take turns in
// the order of their arrival, and favoured ones get every second step. Within a lane the newest connection goes first,
// because in a flood the oldest is displaced before its second step. No sockets; one thread.
class HandshakeQueue {
 public:
  using Clock = std::chrono::steady_clock;
  using Lane = std::pair<std::string, bool>;  // the address, and whether the first step is done

  void add(const Lane& lane, ConnectionTable::Id id, bool is_favoured = false) {
    const auto [found, is_new] = lanes_.try_emplace(lane);
    Waiting& waiting = found->second;
    if (is_new) waiting = {{}, is_favoured, turns_[is_favoured].insert(turns_[is_favoured].end(), lane)};
    if (waiting.is_favoured != is_favoured) {
      turns_[is_favoured].splice(turns_[is_favoured].end(), turns_[waiting.is_favoured], waiting.turn);
      waiting.is_favoured = is_favoured;
    }
    waiting.ids.insert(id);
  }
  void remove(const Lane& lane, ConnectionTable::Id id) {
    const auto found = lanes_.find(lane);
    if (found == lanes_.end() || found->second.ids.erase(id) == 0 || !found->second.ids.empty()) return;
    turns_[found->second.is_favoured].erase(found->second.turn);
    lanes_.erase(found);
  }

  // While steps have to wait, a crowded lane loses its oldest connection. Its turn would hardly come, and its client
  // should try again soon. One lane must not fill the port's `capacity` for unauthenticated peers, or a slow peer
  // would be displaced before its admission token arrives.
  std::optional<ConnectionTable::Id> eviction_candidate(const Lane& lane, Clock::time_point now,
                                                        std::size_t capacity) const {
    constexpr std::size_t kMaxLaneSize = 128;
    const std::size_t max_size = std::min(kMaxLaneSize, capacity / 2);
    const auto found = lanes_.find(lane);
    if (now >= due_ || lane.second || found == lanes_.end() || found->second.ids.size() <= max_size)
      return std::nullopt;
    return *found->second.ids.begin();
  }

  // The earliest time for the next step, or the maximum time if no connection waits.
  Clock::time_point due() const { return lanes_.empty() ? Clock::time_point::max() : due_; }
  std::optional<ConnectionTable::Id> take(Clock::time_point now) {
    if (now < due()) return std::nullopt;
    due_ = std::max(due_, now - kSecond) + kStepInterval;
    if (!turns_[!was_favoured_].empty()) was_favoured_ = !was_favoured_;
    std::list<Lane>& turns = turns_[was_favoured_];
    const Lane lane = turns.front();
    turns.splice(turns.end(), turns, turns.begin());
    const ConnectionTable::Id id = *lanes_.at(lane).ids.rbegin();
    remove(lane, id);
    return id;
  }
  // Reports the time that the last step took, and returns how much that delays the next ones. A suspended process must
  // not delay them for long.
  Clock::duration took(Clock::duration time) {
    constexpr Clock::duration kMaxStepTime = std::chrono::milliseconds(10);
    const Clock::duration delay =
        std::max(kHandshakeShare * std::min(time, kMaxStepTime), kStepInterval) - kStepInterval;
    due_ += delay;
    return delay;
  }
  // The step was for an admitted key after all.
  void refund(Clock::duration delay) { due_ -= delay; }

 private:
  static constexpr Clock::duration kSecond = std::chrono::seconds(1), kStepInterval = kSecond / kHandshakeStepsPerS;
  struct Waiting {
    std::set<ConnectionTable::Id> ids;
    bool is_favoured;
    std::list<Lane>::iterator turn;
  };
  std::map<Lane, Waiting> lanes_;
  std::list<Lane> turns_[2];  // of the other lanes, and of the favoured ones
  bool was_favoured_ = false;
  Clock::time_point due_;
};

}  // namespace breakwater
