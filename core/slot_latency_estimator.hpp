// Measures how long votes travel.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/ids.hpp"

namespace breakwater {

// A primary measures the time to decide a slot that it opened while no other slot was open. It subtracts what the
// slot's requests may cost on a busy machine; the rest is the wait for the network. It remembers the last few seconds.
// Time is in ticks. One thread.
class SlotLatencyEstimator {
 public:
  // `requests_per_tick` is a low estimate of what the engine orders when the network takes no time.
  explicit SlotLatencyEstimator(std::size_t requests_per_tick) : requests_per_tick_(requests_per_tick) {}

  void opened_alone(SequenceNumber slot, std::size_t requests) {
    timed_ = {slot, now_, std::min(requests, kMaxRequests) / requests_per_tick_};
  }
  void decided(SequenceNumber slot) {
    if (!timed_ || slot < timed_->slot) return;
    const std::uint64_t took = std::min(now_ - timed_->opened, kMaxTicks), wait = took - std::min(took, timed_->work);
    ++current_.slots;
    current_.shortest_wait = std::min(current_.shortest_wait, wait);
    current_.ticks += took;
    if (wait > 1) current_.waited += wait;  // any slot may span one tick
    timed_.reset();
  }
  void tick() {
    if (++now_ % kPeriod == 0) last_ = std::exchange(current_, {});
  }
  // Whether the group would mostly be idle if it opened one slot at a time. One slow slot may be chance, so it takes
  // several, or a very slow one. A few quick slots prove nothing: a liar may be prompt now and then. While several
  // slots are always open, nothing is measured, and this becomes false.
  bool is_latency_high() const {
    const std::uint64_t slots = last_.slots + current_.slots;
    const std::uint64_t shortest_wait = std::min(last_.shortest_wait, current_.shortest_wait);
    if (slots < kSeveral) return slots > 0 && shortest_wait >= kVeryLong;
    return shortest_wait > 0 || 2 * (last_.waited + current_.waited) > last_.ticks + current_.ticks;
  }

 private:
  static constexpr std::uint64_t kPeriod = 256, kVeryLong = 5, kSeveral = 8;
  static constexpr std::uint64_t kMaxTicks = 25;   // of one slot, so that one stall does not outweigh a period
  static constexpr std::size_t kMaxRequests = 32;  // the low estimate for more would hide a long wait
  struct Period {
    std::uint64_t slots = 0, ticks = 0, waited = 0, shortest_wait = UINT64_MAX;
  };
  struct Timed {
    SequenceNumber slot;
    std::uint64_t opened, work;
  };
  std::size_t requests_per_tick_;
  std::uint64_t now_ = 0;
  std::optional<Timed> timed_;
  Period current_, last_;
};

}  // namespace breakwater
