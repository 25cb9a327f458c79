// The statistics of `bench`: its intervals, the split of the cost, and when it calls a machine noisy.
#include "bench/headline.hpp"

#include <boost/test/unit_test.hpp>
#include <cmath>

#include "core/random.hpp"

namespace breakwater::bench::headline_test {
namespace {

namespace tt = boost::test_tools;

// In each round, the machine has the speed in `speeds`. Each step from Raft to PBFT halves the throughput, and adds
// half to the latency. The last step halves the throughput of independent clients twice.
std::vector<Measurement> rounds_at(const std::vector<double>& speeds) {
  std::vector<Measurement> cases;
  for (std::size_t step = 0; step < kHeadlineKinds.size(); ++step) {
    for (const HeadlineLoad& load : {kIndependentLoad, kSingleCall, kBusyLoad}) {
      Measurement& measured = cases.emplace_back();
      measured.bench_case = load.on(kHeadlineKinds[step]);
      for (const double speed : speeds) {
        Window& window = measured.windows.emplace_back().window;
        window.seconds = 1;
        window.commands = static_cast<std::uint64_t>(speed * 64 * load.outstanding) >> step;
        if (!load.bundling && kHeadlineKinds[step].signed_requests) window.commands /= 2;
        window.latency_us.add(static_cast<std::uint64_t>(64 * load.outstanding * std::pow(1.5, step) / speed));
      }
    }
  }
  return cases;
}

Result compared(std::vector<Measurement> rounds) {
  Result result;
  compare_engines(result, std::move(rounds));
  return result;
}

std::string first_note(std::vector<Measurement> rounds) { return compared(std::move(rounds)).headline->notes().at(0); }

BOOST_AUTO_TEST_SUITE(bench_headline)

// The logarithms are 0, 2, 0, 2: their deviation is the root of 4/3, they count as two samples, and t is 3.182.
BOOST_AUTO_TEST_CASE(an_interval_by_hand) {
  const Estimate estimate = estimate_of({1, std::exp(2), 1, std::exp(2), 0});
  BOOST_TEST(estimate.samples == 4u);
  BOOST_TEST(std::log(estimate.value) == 1, tt::tolerance(1e-9));
  BOOST_TEST(std::log(estimate.high) == 1 + 2.598, tt::tolerance(1e-3));
  BOOST_TEST(std::log(estimate.low) == 1 - 2.598, tt::tolerance(1e-3));
  BOOST_TEST(!estimate_of({5}).has_interval());
}

BOOST_AUTO_TEST_CASE(a_trend_widens_the_interval) {
  BOOST_TEST(estimate_of({1, 2, 3, 4, 5, 6, 7, 8}).high > 1.2 * estimate_of({1, 8, 2, 7, 3, 6, 4, 5}).high);
}

// The samples of a run share an error that the run cannot see. It is a third as large as their own.
BOOST_AUTO_TEST_CASE(intervals_hold_the_truth_under_slow_drift) {
  Random random(1);
  const auto noise = [&] { return (static_cast<double>(random.below(1000) + random.below(1000)) - 999) / 4000; };
  int held = 0;
  for (int run = 0; run < 2000; ++run) {
    const double drift = noise() / 3;
    std::vector<double> samples(8);
    for (double& sample : samples) sample = std::exp(drift + noise());
    const Estimate estimate = estimate_of(samples);
    held += estimate.low < 1 && 1 < estimate.high;
  }
  BOOST_TEST((held > 1860 && held < 1960), held << " of 2000");
}

BOOST_AUTO_TEST_CASE(what_slows_both_engines_cancels_out) {
  const Result result = compared(rounds_at({1, 4, 2, 1}));
  BOOST_TEST(result.headline->sentence() ==
             "Byzantine tolerance divides throughput by 16.00 for a few busy clients, and by 32.00 for many "
             "independent ones.");
  BOOST_TEST(result.headline->rounds == 4u);
  BOOST_TEST(result.curve.size() == 4u);
  BOOST_TEST(result.headline->notes().empty());
  const std::vector<Cost>& costs = result.headline->costs;
  for (std::size_t step = 0; step < 4; ++step) {
    BOOST_TEST(costs[0].steps.at(step).low == 2, tt::tolerance(1e-9));
    BOOST_TEST(costs[1].steps.at(step).high == (step == 3 ? 4 : 2), tt::tolerance(1e-9));
    BOOST_TEST(costs[2].steps.at(step).value == 1.5, tt::tolerance(1e-9));
  }
}

BOOST_AUTO_TEST_CASE(a_noisy_machine_is_named) {
  std::vector<Measurement> scattered = rounds_at({1, 1, 1, 1}), shared = scattered;
  scattered.back().windows.front().window.commands /= 3;
  for (Measurement& measured : shared) measured.windows.front().window.others_share = 0.9;
  BOOST_TEST(first_note(scattered).contains("too noisy for a reliable answer, because its 4 rounds"));
  BOOST_TEST(first_note(shared).contains("reliable answer, because other programs took 2"));
}

BOOST_AUTO_TEST_CASE(a_round_with_an_invalid_window_is_left_out_everywhere) {
  std::vector<Measurement> rounds = rounds_at({8, 1, 4, 2});
  const auto stall = [&](std::size_t round) {
    rounds.back().windows[round].window.commands = 1;
    rounds.back().windows[round].invalid = "4 replicas did not report";
  };
  stall(0);
  const Result result = compared(rounds);
  BOOST_TEST((result.headline->rounds == 3u && !result.headline->too_noisy));
  BOOST_TEST(result.headline->notes().back().contains("leave out 1 of 4 rounds"));
  for (const double raft : {estimate_of(result.headline->costs[0].baseline).value,
                            result.curve[1].throughput_per_s.value, result.cases[2].throughput_per_s.mean})
    BOOST_TEST(raft == 2.0 * 64 * 256, tt::tolerance(1e-9));
  for (const double pbft : {estimate_of(result.headline->costs[0].product).value,
                            result.curve.back().throughput_per_s.value, result.cases.back().throughput_per_s.mean})
    BOOST_TEST(pbft == 2.0 * 64 * 256 / 16, tt::tolerance(1e-9));

  for (std::size_t round = 1; round < 4; ++round) {
    stall(round);
    const std::string why = "because " + std::to_string(round + 1) + " of 4 rounds had an invalid window (4 replicas";
    BOOST_TEST(first_note(rounds).contains(why));
  }
}

BOOST_AUTO_TEST_CASE(one_round_gives_no_interval) {
  BOOST_TEST(first_note(rounds_at({1})).contains("only one round"));
  BOOST_TEST(!compared(rounds_at({})).headline.has_value());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::bench::headline_test
