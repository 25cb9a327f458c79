// Compares the group's agreed time with this host's clock, to tell which deadlines the group takes.
#pragma once

#include <algorithm>
#include <chrono>

#include "core/ids.hpp"

namespace breakwater::feed {

// The agreed time of a learner's last slot, with the settings that judge it. A plain value.
struct GroupTime {
  AgreedTime agreed;
  std::uint64_t max_clock_skew_us = 0, idempotency_window_us = 0;

  // By how many seconds agreed time is ahead of `clock`, or 0 if correct clocks and a lying primary can explain that.
  // The group refuses every deadline that is nearer.
  std::uint64_t seconds_ahead_of(AgreedTime clock) const {
    return agreed > clock.plus(2 * max_clock_skew_us) ? (agreed.value - clock.value) / 1'000'000 : 0;
  }
  // By how many seconds agreed time is behind `clock`, or 0 if a deadline may still be half a window ahead, as those of
  // our libraries may be. An idle group's time stands still, so the last slot must be at most `age` old.
  std::uint64_t seconds_behind(AgreedTime clock, std::chrono::microseconds age) const {
    const auto allowed_us = idempotency_window_us / 2 + 2 * max_clock_skew_us + static_cast<std::uint64_t>(age.count());
    return clock > agreed.plus(allowed_us) ? (clock.value - agreed.value) / 1'000'000 : 0;
  }
  // A deadline a minute ahead, or half the window if that is less, also if agreed time is ahead of `clock`.
  std::chrono::sys_time<std::chrono::microseconds> default_deadline(AgreedTime clock) const {
    const std::uint64_t ahead_us = std::min<std::uint64_t>(60'000'000, idempotency_window_us / 2);
    return std::chrono::sys_time(std::chrono::microseconds(std::max(clock, agreed).plus(ahead_us).value));
  }
  bool operator==(const GroupTime&) const = default;
};

}  // namespace breakwater::feed
