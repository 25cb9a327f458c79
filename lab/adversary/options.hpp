// Reads the options that several Byzantine strategies share, with their defaults.
#pragma once

#include <algorithm>

#include "lab/adversary/strategies.hpp"

namespace breakwater::adversary {

// The client for `censor` and `favour`. The default is desk-1.
inline ClientId chosen_client(const Strategy& strategy) {
  return ClientId(static_cast<std::uint32_t>(strategy.own_option.value_or(1)));
}

// The delay of `slow`; the default is half a second. The cap is longer than any run, and keeps sums from overflowing.
inline std::uint64_t delay_ms_of(const Strategy& strategy) {
  constexpr std::uint64_t kDefaultDelayMs = 500;
  constexpr std::uint64_t kMaxDelayMs = std::uint64_t{1} << 40;
  return std::min(strategy.own_option.value_or(kDefaultDelayMs), kMaxDelayMs);
}

}  // namespace breakwater::adversary
