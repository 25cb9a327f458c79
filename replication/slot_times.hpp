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
    const std::uint64_t took = now_ - std::min(now_, timed_->begins);
    current_ = std::min(took, current_.value_or(took));
    timed_.reset();
  }
  void tick() {
    if (++now_ % kPeriod == 0) last_ = std::exchange(current_, std::nullopt);
  }
  // Returns nothing if there is no measurement.
  std::optional<std::uint64_t> quickest() const {
    return last_ && current_ ? std::min(*last_, *current_) : last_ ? last_ : current_;
  }

 private:
  static constexpr std::uint64_t kPeriod = 256;
  struct Timed {
    SequenceNumber slot;
    std::uint64_t begins;
  };
  std::size_t requests_per_tick_;
  std::uint64_t now_ = 0;
  std::optional<Timed> timed_;
  std::optional<std::uint64_t> current_, last_;  // of this period, and of the one before
};

}  // namespace breakwater
