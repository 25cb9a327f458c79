#include "bench/result.hpp"

#include <algorithm>

namespace breakwater::bench {

namespace {

// Estimates a figure from batches of consecutive rounds. `figure_in` returns the figure of one batch.
Estimate by_batch_means(std::span<const std::size_t> rounds, Samples kind, const auto& figure_in) {
  constexpr std::size_t kMaxBatches = 20;
  const std::size_t batches = std::min(rounds.size(), kMaxBatches);
  std::vector<double> samples;
  for (std::size_t i = 0; i < batches; ++i) {
    const std::size_t begin = i * rounds.size() / batches, end = (i + 1) * rounds.size() / batches;
    samples.push_back(figure_in(rounds.subspan(begin, end - begin)));
  }

  const Estimate spread = estimate_of(samples, kind);
  const double value = figure_in(rounds), factor = spread.value > 0 ? spread.high / spread.value : 1;
  return {value, value / factor, value * factor, spread.has_interval() ? rounds.size() : spread.samples};
}

std::vector<std::size_t> common_rounds(const Measurement& a, const Measurement& b) {
  std::vector<std::size_t> rounds;
  for (std::size_t round = 0; round < std::min(a.windows.size(), b.windows.size()); ++round) {
    if (a.is_included(round) && b.is_included(round)) rounds.push_back(round);
  }
  return rounds;
}

Window sum_of(const Measurement& measured, std::span<const std::size_t> rounds) {
  Window sum;
  for (const std::size_t round : rounds) sum += measured.windows[round].window;
  return sum;
}

}  // namespace

std::size_t Measurement::valid_windows() const {
  return static_cast<std::size_t>(std::ranges::count(windows, std::optional<std::string>(), &CheckedWindow::invalid));
}

Window Measurement::total() const { return sum_of(*this, common_rounds(*this, *this)); }

bool Measurement::has_kept_up() const {
  const auto kept_up = std::ranges::count_if(windows, &Window::has_kept_up, &CheckedWindow::window);
  return 2 * kept_up >= std::ssize(windows);
}

std::optional<std::string> Measurement::invalid_reason() const {
  if (failure) return failure;
  if (windows.empty()) return "no window was measured";
  if (2 * valid_windows() > windows.size()) return std::nullopt;
  std::map<std::string, int> reasons;
  for (const CheckedWindow& w : windows) {
    if (w.invalid) ++reasons[*w.invalid];
  }
  return std::ranges::max_element(reasons, {}, [](const auto& reason) { return reason.second; })->first;
}

Estimate estimate_of(const Measurement& measured, Metric metric) {
  return by_batch_means(common_rounds(measured, measured), Samples::drifting,
                        [&](std::span<const std::size_t> rounds) { return (sum_of(measured, rounds).*metric)(); });
}

Estimate ratio_of(const Measurement& dividend, const Measurement& divisor, Metric metric) {
  return by_batch_means(common_rounds(dividend, divisor), Samples::independent,
                        [&](std::span<const std::size_t> rounds) {
                          return quotient((sum_of(dividend, rounds).*metric)(), (sum_of(divisor, rounds).*metric)());
                        });
}

Floor floor_of(const Measurement& measured, const Calibration& calibration) {
  const Work work = measured.total().work;
  if (work.bookings == 0 || work.requests == 0 || work.slots == 0) return {};
  return floor_of(measured.bench_case, {work.requests / work.slots, work.bookings / work.requests},
                  measured.checkpoint_interval, calibration.unit_costs(measured.bench_case.kind.replicas),
                  calibration.cores);
}

}  // namespace breakwater::bench
