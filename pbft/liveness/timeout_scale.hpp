// Sets the speed of the clock for request timers.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/request.hpp"

namespace breakwater::pbft {

// Large requests and long commands take the group's time, and no primary can prevent that. So other requests may wait
// longer meanwhile. But a client could give a lying primary this excuse for ever, so the clock only slows down and
// never stops. Work is in units of work_of(). One thread.
class TimeoutScale {
 public:
  // Records one request: its bytes beyond the usual size, and the extra work of its commands.
  void worked(std::uint64_t work, std::uint64_t extra_work) {
    constexpr std::uint64_t kUsual = 4 * kMinRequestWork;
    work_ = std::min(work_ + std::max(work, kUsual) - kUsual + extra_work, kTicksAhead * kWorkPerTick);
  }
  // Call it at each tick. Returns true if the tick does not count.
  bool skips_tick() {
    const bool is_busy = work_ >= kWorkPerTick;
    if (is_busy) work_ -= kWorkPerTick;
    ticks_ = is_busy ? ticks_ + 1 : 0;
    return is_busy && ticks_ % kSlowest != 0;
  }

 private:
  static constexpr std::uint64_t kSlowest = 2;
  static constexpr std::uint64_t kWorkPerTick = 2 * kMinRequestWork;  // far less than any group manages
  static constexpr std::uint64_t kTicksAhead = 100;

  std::uint64_t work_ = 0;   // not yet accounted for
  std::uint64_t ticks_ = 0;  // how long it has been busy
};

}  // namespace breakwater::pbft
