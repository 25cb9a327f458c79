#include "bench/headline.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "bench/report/figure.hpp"
#include "core/assert.hpp"

namespace breakwater::bench {

namespace {

constexpr std::array kCostNames = {"the fourth replica", "the third phase", "signed votes", "signed requests"};
constexpr double kMaxForeignShare = 0.2;  // of the processors, for other processes and machines
constexpr double kMaxIntervalFactor = 2;  // between the two ends of an interval

std::vector<double> rates_of(const Measurement& measured) {
  std::vector<double> rates;
  rates.reserve(measured.windows.size());
  for (const CheckedWindow& w : measured.windows) rates.push_back(w.window.throughput_per_s());
  return rates;
}

std::vector<double> latencies_of(const Measurement& measured, double percentile = 0.5) {
  std::vector<double> latencies;
  latencies.reserve(measured.windows.size());
  for (const CheckedWindow& w : measured.windows)
    latencies.push_back(static_cast<double>(w.window.latency_us.percentile(percentile)));
  return latencies;
}

// Divides round by round, so that what slows both groups in a round cancels out.
Estimate paired_ratio(std::vector<double> dividends, const std::vector<double>& divisors) {
  std::ranges::transform(dividends, divisors, dividends.begin(), std::divides{});
  return estimate_of(dividends);
}

struct KindSamples {
  std::vector<double> per_s, latency_us;
};

KindSamples samples_of(const std::vector<CaseResult>& cases, const Kind& kind) {
  const auto under = [&](std::uint32_t outstanding) -> const CaseResult& {
    const auto found =
        std::ranges::find(cases, BenchCase{.kind = kind, .outstanding = outstanding}, &CaseResult::bench_case);
    BW_ASSERT(found != cases.end());
    return *found;
  };
  return {rates_of(under(kFullLoad)), latencies_of(under(kLightLoad))};
}

CostPart cost_between(const KindSamples& from, const KindSamples& to, std::string what = "") {
  return {std::move(what), paired_ratio(from.per_s, to.per_s), paired_ratio(to.latency_us, from.latency_us)};
}

std::optional<std::string> noise_in(const Headline& headline, const std::vector<CaseResult>& cases) {
  double seconds = 0, foreign = 0;
  for (const CaseResult& measured : cases) {
    for (const auto& [window, invalid] : measured.windows) {
      seconds += window.seconds;
      foreign += window.seconds * (window.others_share + window.stolen_share);
    }
  }
  if (foreign > kMaxForeignShare * seconds)
    return fmt::format("other programs took {} of its processors", percent(foreign / seconds));
  for (const Estimate& ratio : {headline.ratio, headline.latency_ratio}) {
    if (ratio.high > kMaxIntervalFactor * ratio.low)
      return fmt::format("its {} pairs of measurements disagree widely", headline.pairs.size());
  }
  return std::nullopt;
}

}  // namespace

std::string Headline::sentence() const {
  const std::string cost = fmt::format(
      "Byzantine tolerance costs a factor of {:.2f} in throughput (95 % interval {:.2f} to {:.2f}) and {:.2f} in "
      "latency "
      "({:.2f} to {:.2f})",
      ratio.value, ratio.low, ratio.high, latency_ratio.value, latency_ratio.low, latency_ratio.high);
  if (!too_noisy) return fmt::format("On this machine, {}.", cost);
  return fmt::format("This machine is too noisy for a reliable answer, because {}; in this run, {}.", *too_noisy, cost);
}

CurvePoint curve_point_of(const Measurement& measured) {
  return {measured.bench_case.kind.protocol, measured.bench_case.outstanding, estimate_of(rates_of(measured)),
          estimate_of(latencies_of(measured)), estimate_of(latencies_of(measured, 0.99))};
}

void compare_engines(Result& result) {
  if (result.cases.empty() || result.cases.front().windows.size() < 2) return;
  std::array<KindSamples, kRaftToPbft.size()> kinds;
  std::ranges::transform(kRaftToPbft, kinds.begin(), [&](const Kind& kind) { return samples_of(result.cases, kind); });
  for (std::size_t i = 0; i < kCostNames.size(); ++i)
    result.costs.push_back(cost_between(kinds[i], kinds[i + 1], kCostNames[i]));

  const KindSamples &raft = kinds.front(), &pbft = kinds.back();
  Headline& headline = result.headline.emplace();
  for (std::size_t i = 0; i < raft.per_s.size(); ++i)
    headline.pairs.push_back({raft.per_s[i], pbft.per_s[i], raft.latency_us[i], pbft.latency_us[i]});
  headline.outstanding = kFullLoad;
  headline.mean = {estimate_of(raft.per_s).value, estimate_of(pbft.per_s).value, estimate_of(raft.latency_us).value,
                   estimate_of(pbft.latency_us).value};
  const CostPart all = cost_between(raft, pbft);
  headline.ratio = all.ratio;
  headline.latency_ratio = all.latency_ratio;
  headline.too_noisy = noise_in(headline, result.cases);

  for (const CaseResult& measured : result.cases) {
    const Kind& kind = measured.bench_case.kind;
    if (kind == kRaftToPbft.front() || kind == kRaftToPbft.back()) result.curve.push_back(curve_point_of(measured));
  }
}

}  // namespace breakwater::bench
