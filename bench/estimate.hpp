// Estimates with confidence intervals. Rates, times and ratios vary by factors, so the statistics use logarithms.
#pragma once

#include <cstddef>
#include <vector>

namespace breakwater::bench {

// The fewest rounds that give a trustworthy confidence interval.
inline constexpr std::size_t kMinRounds = 5;

// A figure with its 95 % confidence interval. With fewer than two samples, `low` and `high` equal `value`.
struct Estimate {
  double value = 0, low = 0, high = 0;
  std::size_t samples = 0;

  bool has_interval() const { return samples > 1; }
  // Whether it has enough samples, and its interval spans at most a factor of two.
  bool is_reliable() const { return samples >= kMinRounds && high <= 2 * low; }
};

// A machine's speed drifts, so neighbouring samples of a rate or a time resemble each other. The drift cancels in the
// ratio of two groups that take turns in a random order.
enum class Samples { drifting, independent };

// Returns the geometric mean of `samples`, with Student's t interval on their logarithms. Leaves out samples that are
// not positive. Give them in the order of measurement. If they drift, the interval uses the effective sample size of an
// AR(1) process, and at most half the number of samples.
Estimate estimate_of(const std::vector<double>& samples, Samples kind = Samples::drifting);

}  // namespace breakwater::bench
