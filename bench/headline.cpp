#include "bench/headline.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "bench/report/figure.hpp"
#include "core/assert.hpp"
#include "core/plural.hpp"

namespace breakwater::bench {

namespace {

constexpr std::array kCostNames = {"the fourth replica", "the third phase", "signed votes", "signed requests"};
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

struct KindSamples {
  std::vector<double> per_s, latency_us;
};

const CaseResult& case_under(const std::vector<CaseResult>& cases, const Kind& kind, std::uint32_t outstanding) {
  const auto found =
      std::ranges::find(cases, BenchCase{.kind = kind, .outstanding = outstanding}, &CaseResult::bench_case);
  BW_ASSERT(found != cases.end());
  return *found;
}

KindSamples samples_of(const std::vector<CaseResult>& cases, const Kind& kind) {
  return {rates_of(case_under(cases, kind, kFullLoad)), latencies_of(case_under(cases, kind, kLightLoad))};
}

// Gives the reason of one invalid window to the others of its round. The loads that only the curve needs stand alone.
void invalidate_whole_rounds(std::vector<Measurement>& cases) {
  for (std::size_t round = 0; round < cases.front().windows.size(); ++round) {
    std::vector<CheckedWindow*> compared;
    std::optional<std::string> reason;
    for (Measurement& measured : cases) {
      const std::uint32_t load = measured.bench_case.outstanding;
      if (load != kLightLoad && load != kFullLoad) continue;
      compared.push_back(&measured.windows[round]);
      if (!reason) reason = compared.back()->invalid;
    }
    for (CheckedWindow* w : compared) {
      if (reason && !w->invalid) w->invalid = "in another window of the round, " + *reason;
    }
  }
}

CostPart cost_between(const KindSamples& from, const KindSamples& to, std::string what = "") {
  return {std::move(what), paired_ratio(from.per_s, to.per_s), paired_ratio(to.latency_us, from.latency_us)};
}

std::optional<std::string> noise_in(const Headline& headline, const std::vector<CaseResult>& cases) {
  const CaseResult& any = case_under(cases, kRaftToPbft.back(), kFullLoad);
  if (const auto reason = any.invalid_reason()) {
    return fmt::format("{} of {} had an invalid window ({})", any.windows.size() - any.valid_windows(),
                       plural(any.windows.size(), "round"), *reason);
  }
  if (headline.pairs.size() < 2) return "only one round was finished";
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
  const auto interval = [](const Estimate& e) {
    return factor_interval(e.low, e.high, static_cast<double>(e.samples));
  };
  const std::string cost =
      fmt::format("Byzantine tolerance costs a factor of {} in throughput (95 % interval {}) and {} in latency ({})",
                  factor(ratio.value), interval(ratio), factor(latency_ratio.value), interval(latency_ratio));
  if (!too_noisy) return fmt::format("On this machine, {}.", cost);
  return fmt::format("This machine is too noisy for a reliable answer, because {}; in this run, {}.", *too_noisy, cost);
}

std::vector<std::string> Headline::notes() const {
  std::vector<std::string> all = {fmt::format(
      "This load comes from a few busy clients, which sign waiting calls together: about {:.0f} commands shared one "
      "signature. So signed requests look cheap here. Many independent clients pay a signature for each command, and "
      "lose more throughput; to measure that, run: breakwater bench --only unbundled",
      commands_per_request)};
  if (rounds_left_out > 0) {
    all.push_back(fmt::format("The figures leave out {} of {} rounds because of an invalid window.", rounds_left_out,
                              rounds_left_out + pairs.size()));
  }
  return all;
}

CurvePoint curve_point_of(const Measurement& measured) {
  return {measured.bench_case.kind.protocol,         measured.bench_case.outstanding,
          estimate_of(rates_of(measured)),           estimate_of(latencies_of(measured)),
          estimate_of(latencies_of(measured, 0.99)), measured.valid_windows() > 0};
}

void compare_engines(Result& result, std::vector<Measurement> rounds) {
  if (rounds.empty() || rounds.front().windows.empty()) return;
  invalidate_whole_rounds(rounds);
  for (Measurement& measured : rounds) result.cases.push_back(summarize(std::move(measured), result.calibration));
  std::array<KindSamples, kRaftToPbft.size()> kinds;
  std::ranges::transform(kRaftToPbft, kinds.begin(), [&](const Kind& kind) { return samples_of(result.cases, kind); });
  for (std::size_t i = 0; i < kCostNames.size(); ++i)
    result.costs.push_back(cost_between(kinds[i], kinds[i + 1], kCostNames[i]));

  const KindSamples &raft = kinds.front(), &pbft = kinds.back();
  Headline& headline = result.headline.emplace();
  for (std::size_t i = 0; i < raft.per_s.size(); ++i)
    headline.pairs.push_back({raft.per_s[i], pbft.per_s[i], raft.latency_us[i], pbft.latency_us[i]});
  const CaseResult& busy_pbft = case_under(result.cases, kRaftToPbft.back(), kFullLoad);
  headline.rounds_left_out = busy_pbft.windows.size() - headline.pairs.size();
  headline.commands_per_request = busy_pbft.commands_per_request;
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
