// Measures how long votes travel.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "replication/ids.hpp"

namespace breakwater {

// A primary measures the time to decide a slot that it opened while no other slot was open. It subtracts what the
// slot's requests may cost on a busy machine, and keeps the shortest time of the last few seconds. Time is in ticks.
// One thread.
class SlotTimes {
 public:
  // `requests_per_tick` is a low estimate of what the engine orders when the network takes no time.
  explicit SlotTimes(std::size_t requests_per_tick) : requests_per_tick_(requests_per_tick) {}

  void opened_alone(SequenceNumber slot, std::size_t requests) {
    timed_ = {slot, now_ + requests / requests_per_tick_};
  }
  void decided(SequenceNumber slot) {
    if (!timed_ || slot < timed_->slot) return;
    current_.quickest = std::min(current_.quickest, now_ - std::min(now_, timed_->begins));
    ++current_.slots;
    timed_.reset();
  }
  void tick() {
    if (++now_ % kPeriod == 0) last_ = std::exchange(current_, {});
  }
  // Whether the group would mostly be idle if it opened one slot at a time. One slow slot may be chance, so it takes
  // several, or a very slow one. While several slots are always open, nothing is measured, and this becomes false.
  bool is_way_long() const {
    const std::uint64_t quickest = std::min(last_.quickest, current_.quickest), slots = last_.slots + current_.slots;
    return (slots > 0 && quickest >= kVeryLong) || (slots >= kSeveral && quickest > 0);
  }

 private:
  static constexpr std::uint64_t kPeriod = 256, kVeryLong = 5, kSeveral = 8;
  struct Period {
    std::uint64_t slots = 0, quickest = UINT64_MAX;
  };
  struct Timed {
    SequenceNumber slot;
    std::uint64_t begins;
  };
  std::size_t requests_per_tick_;
  std::uint64_t now_ = 0;
  std::optional<Timed> timed_;
  Period current_, last_;
};

}  // namespace breakwater
