// Quorum arithmetic.
#pragma once

#include <cstdint>

namespace breakwater {

// Byzantine: n >= 4 replicas, of which f may lie. `quorum` is ceil((n+f+1)/2): any two quorums share a correct replica.
// It is 2f+1 only when n = 3f+1 (OSDI '99, section 4). `weak` quorums hold one correct replica.
struct Quorums {
  std::uint32_t n;
  std::uint32_t f;
  std::uint32_t quorum;
  std::uint32_t weak;

  static Quorums byzantine(std::uint32_t n);
  // Crash faults only: any two majorities overlap, and every answer is trusted.
  static constexpr Quorums crash(std::uint32_t n) { return {n, (n - 1) / 2, n / 2 + 1, 1}; }
};

}  // namespace breakwater
