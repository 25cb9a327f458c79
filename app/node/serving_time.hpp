// How long the event loop serves inputs before it performs their effects.
#pragma once

#include <algorithm>
#include <chrono>

namespace breakwater {

// Short rounds keep a vote from waiting behind a flood. But each round ends with a synced transaction, and one large
// proposal takes longer to check than a short round lasts. So executed requests earn time for longer rounds. A flood
// cannot take more than they have earned. No clock; one thread.
class ServingTime {
 public:
  using Duration = std::chrono::steady_clock::duration;
  static constexpr Duration kMinRound = std::chrono::milliseconds(2);

  // Inputs get as much time as the effects took, or they would pile up.
  void begin_round(Duration effects_took) { usual_ = std::clamp(effects_took, kMinRound, kMaxUsual); }
  Duration allowed() const { return usual_ + earned_; }
  void served_for(Duration time) { earned_ -= std::clamp(time - usual_, Duration::zero(), earned_); }
  void slot_executed(std::size_t signed_requests) {
    earned_ = std::min(earned_ + kPerRequest * static_cast<int>(signed_requests), kMaxEarned);
  }

 private:
  static constexpr Duration kMaxUsual = std::chrono::milliseconds(10), kMaxEarned = std::chrono::milliseconds(30);
  static constexpr Duration kPerRequest = std::chrono::microseconds(200);  // the time to check a request on a busy host

  Duration usual_ = kMinRound, earned_{};
};

}  // namespace breakwater
