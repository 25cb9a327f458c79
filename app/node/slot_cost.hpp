// Measures how often this replica can afford a slot.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace breakwater {

// On slow links, the wait for the next slot adds to a request's latency. But each slot costs votes and a transaction.
// So slots may take a third of the time that the replica does not need for requests. No clock; one thread.
class SlotCost {
 public:
  using Clock = std::chrono::steady_clock;

  void waited(Clock::duration time) { idle_ += time; }
  void worked_on_slots(Clock::duration time) { work_ += time; }
  void slot_executed() { ++slots_; }

  // Returns the least time between two slots, as of the last period that had slots.
  Clock::duration gap(Clock::time_point now) {
    if (now - begun_ < kPeriod) return gap_;
    if (slots_ > 0) {
      const double free = std::chrono::duration<double>(idle_ + work_) / (now - begun_);
      const auto measured = std::chrono::duration_cast<Clock::duration>(3 * work_ / slots_ / std::max(free, 0.01));
      gap_ = (gap_ + std::min<Clock::duration>(measured, kPeriod)) / 2;
    }
    begun_ = now;
    idle_ = work_ = {};
    slots_ = 0;
    return gap_;
  }

 private:
  static constexpr std::chrono::milliseconds kPeriod{200};

  Clock::time_point begun_;
  Clock::duration idle_{}, work_{}, gap_{};
  std::int64_t slots_ = 0;
};

}  // namespace breakwater
