// The options of the strategies. They mean the same for every engine.
#pragma once

#include <algorithm>

#include "faults/adversary/strategies.hpp"

namespace breakwater::adversary {

// The client for `censor` and `favour`. The default is desk-1.
inline ClientId chosen_client(const Strategy& strategy) {
  return ClientId(static_cast<std::uint32_t>(strategy.own_option.value_or(1)));
}

// `leave-out` skips every n-th request number of a client. Returns n; the default is 5.
inline std::uint64_t left_out_numbers(const Strategy& strategy) {
  return std::max<std::uint64_t>(1, strategy.own_option.value_or(5));
}

// The delay of `slow`; the default is half a second. The cap is longer than any run, and keeps sums from overflowing.
inline std::uint64_t delay_ms_of(const Strategy& strategy) {
  constexpr std::uint64_t kDefaultDelayMs = 500;
  constexpr std::uint64_t kMaxDelayMs = std::uint64_t{1} << 40;
  return std::min(strategy.own_option.value_or(kDefaultDelayMs), kMaxDelayMs);
}

// The rate at which `bad-votes` sends to each peer (KB per second equals bytes per millisecond). The default is low, so
// that a simulated group can handle it.
inline std::uint64_t kb_per_s_of(const Strategy& strategy) {
  constexpr std::uint64_t kDefaultKbPerS = 400;
  constexpr std::uint64_t kMaxKbPerS = 1'000'000;
  return std::min(strategy.own_option.value_or(kDefaultKbPerS), kMaxKbPerS);
}

// The pause between two view-changes of `stuffed-view-changes`, at least one tick.
inline std::uint64_t pause_ticks_of(const Strategy& strategy) {
  constexpr std::uint64_t kDefaultPauseMs = 500;
  return std::max<std::uint64_t>(1, strategy.own_option.value_or(kDefaultPauseMs) / strategy.tick_ms);
}

// The seed of `random`.
inline std::uint64_t seed_of(const Strategy& strategy) { return strategy.own_option.value_or(1); }

}  // namespace breakwater::adversary
