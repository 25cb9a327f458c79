// How long votes are on their way.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "replication/ids.hpp"

namespace breakwater {

// A primary's measure: how long a slot took to be decided that was opened while no other one was, less what its
// requests may cost on a busy machine. In ticks; the quickest of a few seconds. One thread.
class SlotTimes {
 public:
  void opened_alone(SequenceNumber slot, std::size_t requests) { timed_ = {slot, now_ + requests / kRequestsPerTick}; }
  void decided(SequenceNumber slot) {
    if (!timed_ || slot < timed_->slot) return;
    const std::uint64_t took = now_ - std::min(now_, timed_->begins);
    current_ = std::min(took, current_.value_or(took));
    timed_.reset();
  }
  void tick() {
    if (++now_ % kPeriod == 0) last_ = std::exchange(current_, std::nullopt);
  }
  // Nothing while none is known: then the next one should be opened alone.
  std::optional<std::uint64_t> quickest() const {
    return last_ && current_ ? std::min(*last_, *current_) : last_ ? last_ : current_;
  }

 private:
  static constexpr std::uint64_t kPeriod = 256;
  static constexpr std::size_t kRequestsPerTick = 8;  // at the least
  struct Timed {
    SequenceNumber slot;
    std::uint64_t begins;
  };
  std::uint64_t now_ = 0;
  std::optional<Timed> timed_;
  std::optional<std::uint64_t> current_, last_;  // of this period, and of the one before
};

}  // namespace breakwater
