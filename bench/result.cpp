#include "bench/result.hpp"

#include <algorithm>

namespace breakwater::bench {

std::size_t Measurement::valid_windows() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(windows, [](const CheckedWindow& w) { return !w.invalid.has_value(); }));
}

std::uint64_t Measurement::hand_overs() const {
  std::uint64_t sum = 0;
  for (const CheckedWindow& w : windows) sum += w.window.hand_overs;
  return sum;
}

std::vector<const Window*> Measurement::counted_windows() const {
  const bool has_valid = valid_windows() > 0;
  std::vector<const Window*> counted;
  for (const CheckedWindow& w : windows) {
    if (!w.invalid || !has_valid) counted.push_back(&w.window);
  }
  return counted;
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

std::optional<double> CaseResult::share_of_floor() const {
  if (!floor.throughput_per_s || *floor.throughput_per_s <= 0) return std::nullopt;
  return throughput_per_s.median / *floor.throughput_per_s;
}

double CaseResult::verifications_per_request() const {
  std::uint64_t verifications = 0, requests = 0;
  for (const CheckedWindow& w : windows) {
    verifications += w.window.verifications;
    requests += w.window.requests;
  }
  return quotient(verifications, requests);
}

CaseResult summarize(Measurement measurement, const Calibration& calibration) {
  CaseResult result;
  static_cast<Measurement&>(result) = std::move(measurement);
  const BenchCase& bench_case = result.bench_case;
  const std::vector<const Window*> counted = result.counted_windows();
  if (counted.empty()) return result;
  const auto over = [&](auto figure) {
    std::vector<double> figures;
    figures.reserve(counted.size());
    for (const Window* w : counted) figures.push_back(static_cast<double>(figure(*w)));
    return spread_of(std::move(figures));
  };
  const auto percentile = [&](double p) { return over([p](const Window& w) { return w.latency_us.percentile(p); }); };
  result.throughput_per_s = over([](const Window& w) { return w.throughput_per_s(); });
  result.p50_us = percentile(0.5);
  result.p95_us = percentile(0.95);
  result.p99_us = percentile(0.99);
  result.max_us = over([](const Window& w) { return w.latency_us.max(); });
  result.cpu_us_per_command =
      over([](const Window& w) { return w.commands == 0 ? 0 : w.cpu_us / static_cast<double>(w.commands); });
  result.requests_per_slot = over([](const Window& w) { return w.requests_per_slot(); });
  result.bytes_per_command = over([](const Window& w) { return quotient(w.bytes_sent, w.commands); });
  const double bundle = std::max<double>(bench_case.bundle,
                                         over([](const Window& w) { return quotient(w.commands, w.requests); }).median);
  result.commands_per_request = bundle;
  result.idle_share = over([](const Window& w) { return w.idle_share; }).median;
  result.stolen_share = over([](const Window& w) { return w.stolen_share; }).median;
  result.others_share = over([](const Window& w) { return w.others_share; }).median;
  if (result.requests_per_slot.median <= 0 || !result.has_own_group) return result;
  result.floor = floor_of(bench_case, result.requests_per_slot.median, result.checkpoint_interval,
                          calibration.unit_costs(bench_case.kind.replicas), calibration.cores);
  const double calls_per_request = bundle / bench_case.bundle;  // floor_of() assumes one
  result.floor.cpu_us_per_command /= calls_per_request;
  if (result.floor.throughput_per_s) *result.floor.throughput_per_s *= calls_per_request;
  return result;
}

}  // namespace breakwater::bench
