// Estimates with confidence intervals. Rates, times and their ratios vary by factors, so all work on logarithms.
#pragma once

#include <cstddef>
#include <vector>

namespace breakwater::bench {

// With fewer rounds, an interval is itself too uncertain.
inline constexpr std::size_t kMinRounds = 5;

// A figure with its 95 % confidence interval. With fewer than two samples there is no interval: `low` and `high` then
// equal `value`.
struct Estimate {
  double value = 0, low = 0, high = 0;
  std::size_t samples = 0;

  bool has_interval() const { return samples > 1; }
};

// Returns the geometric mean of `samples`, with Student's t interval on their logarithms. Leaves out samples that are
// not positive. Give them in the order of measurement. A machine's speed drifts, so neighbours resemble each other. The
// interval therefore uses the effective sample size of an AR(1) process, and at most half the number of samples.
Estimate estimate_of(const std::vector<double>& samples);

}  // namespace breakwater::bench
