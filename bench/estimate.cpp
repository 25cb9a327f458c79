#include "bench/estimate.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <numeric>

namespace breakwater::bench {

namespace {

// Bounds on the assumed correlation of neighbouring samples. The lower bound allows for drift that is too slow for one
// run to see: it makes two samples count as at most one.
constexpr double kMinCorrelation = 1.0 / 3, kMaxCorrelation = 0.9;

// The 97.5 % quantile of Student's t: from a table up to 10 degrees of freedom, then by Abramowitz and Stegun, 26.7.5.
double student_t975(std::size_t degrees) {
  constexpr double kTable[] = {12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262, 2.228};
  if (degrees <= std::size(kTable)) return kTable[degrees - 1];
  const auto n = static_cast<double>(degrees);
  return 1.960 + 2.372 / n + 2.823 / (n * n);
}

}  // namespace

Estimate estimate_of(const std::vector<double>& samples, Samples kind) {
  std::vector<double> logs;
  for (const double sample : samples) {
    if (sample > 0 && std::isfinite(sample)) logs.push_back(std::log(sample));
  }
  if (logs.empty()) return {};
  const auto n = static_cast<double>(logs.size());
  const double mean = std::reduce(logs.begin(), logs.end()) / n;
  for (double& value : logs) value -= mean;
  const double squares = std::inner_product(logs.begin(), logs.end(), logs.begin(), 0.0);
  double margin = 0;
  if (squares > 0) {
    const double neighbours = std::inner_product(logs.begin() + 1, logs.end(), logs.begin(), 0.0);
    const double correlation = std::clamp(neighbours / squares, kMinCorrelation, kMaxCorrelation);
    const double independent =
        kind == Samples::independent ? n : std::max(1.0, n * (1 - correlation) / (1 + correlation));
    margin = student_t975(logs.size() - 1) * std::sqrt(squares / (n - 1) / independent);
  }
  return {std::exp(mean), std::exp(mean - margin), std::exp(mean + margin), logs.size()};
}

}  // namespace breakwater::bench
