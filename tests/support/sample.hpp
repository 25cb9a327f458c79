// Which part of an exhaustive test a run tries. Without the environment variables, that is always the same small part.
// scripts/test --full and scripts/dev/soak set them (docs/contribute/testing.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <ranges>
#include <vector>

namespace breakwater::testing {

inline std::uint64_t positive_number_in(const char* variable, std::uint64_t otherwise) {
  const char* const text = std::getenv(variable);
  return text == nullptr ? otherwise : std::max<std::uint64_t>(1, std::strtoull(text, nullptr, 10));
}

// The size of a sample that scripts/test --full takes in full, and scripts/test only in part.
inline std::uint64_t by_tier(std::uint64_t quick, std::uint64_t full) {
  return std::getenv("BREAKWATER_FULL") != nullptr ? full : quick;
}

// BREAKWATER_SEEDS seeds, or else `count`, from BREAKWATER_SEED on.
inline auto sampled_seeds(std::uint64_t count) {
  const std::uint64_t first = positive_number_in("BREAKWATER_SEED", 1);
  return std::views::iota(first, first + positive_number_in("BREAKWATER_SEEDS", count));
}

// Every n-th number below `count`, where n is BREAKWATER_EVERY_K, or else `stride`. BREAKWATER_SEED and `shift` choose
// the first one.
inline std::vector<std::uint64_t> sampled_below(std::uint64_t count, std::uint64_t stride, std::uint64_t shift = 0) {
  stride = positive_number_in("BREAKWATER_EVERY_K", stride);
  std::vector<std::uint64_t> sample;
  const std::uint64_t first =
      (positive_number_in("BREAKWATER_SEED", 1) - 1 + shift) % std::clamp<std::uint64_t>(count, 1, stride);
  for (std::uint64_t k = first; k < count; k += stride) sample.push_back(k);
  return sample;
}

}  // namespace breakwater::testing
