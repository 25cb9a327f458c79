#include "bench/headline.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "bench/report/figure.hpp"
#include "core/assert.hpp"
#include "core/text/plural.hpp"

namespace breakwater::bench {

namespace {

constexpr double kMaxForeignShare = 0.2;  // of the processors, for other processes and machines
constexpr double kMaxIntervalFactor = 2;  // between the two ends of an interval

std::vector<double> rates_of(const Measurement& measured) {
  std::vector<double> rates;
  rates.reserve(measured.windows.size());
  for (const Window* w : measured.counted_windows()) rates.push_back(w->throughput_per_s());
  return rates;
}

std::vector<double> latencies_of(const Measurement& measured, double percentile = 0.5) {
  std::vector<double> latencies;
  latencies.reserve(measured.windows.size());
  for (const Window* w : measured.counted_windows())
    latencies.push_back(static_cast<double>(w->latency_us.percentile(percentile)));
  return latencies;
}

// Divides round by round, so that what slows both groups in a round cancels out.
Estimate paired_ratio(std::vector<double> dividends, const std::vector<double>& divisors) {
  std::ranges::transform(dividends, divisors, dividends.begin(), std::divides{});
  return estimate_of(dividends);
}

const CaseResult& result_of(const std::vector<CaseResult>& cases, const HeadlineLoad& load, const Kind& kind) {
  const auto found = std::ranges::find(cases, load.on(kind), &CaseResult::bench_case);
  BW_ASSERT(found != cases.end());
  return *found;
}

// Gives the reason of one invalid window to the others of its round. The loads that only the curve needs stand alone.
void invalidate_whole_rounds(std::vector<Measurement>& cases) {
  for (std::size_t round = 0; round < cases.front().windows.size(); ++round) {
    std::vector<CheckedWindow*> compared;
    std::optional<std::string> reason;
    for (Measurement& measured : cases) {
      if (!is_compared(measured.bench_case)) continue;
      compared.push_back(&measured.windows[round]);
      if (!reason) reason = compared.back()->invalid;
    }
    for (CheckedWindow* w : compared) {
      if (reason && !w->invalid) w->invalid = "in another window of the round, " + *reason;
    }
  }
}

Cost cost_under(const HeadlineLoad& load, const std::vector<CaseResult>& cases) {
  const auto samples = [&](std::size_t kind) {
    const CaseResult& measured = result_of(cases, load, kHeadlineKinds[kind]);
    return load.compares_latency() ? latencies_of(measured) : rates_of(measured);
  };
  const auto ratio = [&](std::size_t from, std::size_t to) {
    if (load.compares_latency()) std::swap(from, to);
    return paired_ratio(samples(from), samples(to));
  };
  const std::size_t last = kHeadlineKinds.size() - 1;
  Cost cost{samples(0), samples(last), ratio(0, last), {}};
  for (std::size_t step = 0; step < last; ++step) cost.steps.push_back(ratio(step, step + 1));
  return cost;
}

std::optional<std::string> noise_in(const Headline& headline, const std::vector<CaseResult>& cases) {
  const CaseResult& any = result_of(cases, kBusyLoad, kProduct);
  if (const auto reason = any.invalid_reason()) {
    return fmt::format("{} of {} had an invalid window ({})", any.windows.size() - any.valid_windows(),
                       plural(any.windows.size(), "round"), *reason);
  }
  if (headline.rounds < 2) return "only one round was finished";
  double seconds = 0, foreign = 0;
  for (const CaseResult& measured : cases) {
    for (const auto& [window, invalid] : measured.windows) {
      seconds += window.seconds;
      foreign += window.seconds * (window.others_share + window.stolen_share);
    }
  }
  if (foreign > kMaxForeignShare * seconds)
    return fmt::format("other programs took {} of its processors", percent(foreign / seconds));
  for (const Cost& cost : headline.costs) {
    if (cost.ratio.high > kMaxIntervalFactor * cost.ratio.low)
      return fmt::format("its {} rounds disagree widely", headline.rounds);
  }
  return std::nullopt;
}

}  // namespace

std::string Headline::sentence() const {
  return fmt::format(
      "Byzantine tolerance divides throughput by {} for a few busy clients, and by {} for many independent ones.",
      factor(costs[0].ratio.value), factor(costs[1].ratio.value));
}

std::vector<std::string> Headline::notes() const {
  std::vector<std::string> all;
  if (too_noisy) all.push_back(fmt::format("This machine is too noisy for a reliable answer, because {}.", *too_noisy));
  if (rounds_left_out > 0) {
    all.push_back(fmt::format("The figures leave out {} of {} rounds because of an invalid window.", rounds_left_out,
                              rounds_left_out + rounds));
  }
  return all;
}

bool is_compared(const BenchCase& bench_case) {
  return std::ranges::any_of(kHeadlineLoads, [&](const auto& load) { return load.on(bench_case.kind) == bench_case; });
}

CurvePoint curve_point_of(const Measurement& measured) {
  return {measured.bench_case.kind.engine,           measured.bench_case.outstanding,
          estimate_of(rates_of(measured)),           estimate_of(latencies_of(measured)),
          estimate_of(latencies_of(measured, 0.99)), measured.valid_windows() > 0};
}

void compare_engines(Result& result, std::vector<Measurement> rounds) {
  if (rounds.empty() || rounds.front().windows.empty()) return;
  invalidate_whole_rounds(rounds);
  for (Measurement& measured : rounds) result.cases.push_back(summarize(std::move(measured), result.calibration));
  Headline& headline = result.headline.emplace();
  for (const HeadlineLoad& load : kHeadlineLoads) headline.costs.push_back(cost_under(load, result.cases));
  headline.rounds = headline.costs.front().baseline.size();
  headline.rounds_left_out = result.cases.front().windows.size() - headline.rounds;
  headline.too_noisy = noise_in(headline, result.cases);

  for (const CaseResult& measured : result.cases) {
    if (!measured.bench_case.bundling) continue;
    const Kind& kind = measured.bench_case.kind;
    if (kind == kBaseline || kind == kProduct) result.curve.push_back(curve_point_of(measured));
  }
}

}  // namespace breakwater::bench
