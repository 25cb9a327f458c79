// Worlds in which liars flood everybody. More of them: breakwater sim --seeds A..B --profile hostile
#include <boost/test/unit_test.hpp>

#include "lab/scenario/draw/draw.hpp"
#include "lab/scenario/simulate.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/sample.hpp"

namespace breakwater::sim::hostile_test {
namespace {

// Spends a second on the first round, and notes when each round begins.
struct SlowParty final : Party {
  using Party::Party;
  std::string name() const override { return "slow"; }
  bool is_byzantine() const override { return false; }
  Clock::time_point run_round() override {
    for (int i = 0; rounds_ms.empty() && i < 20'000; ++i) WorkMeter::count_curve_operation();
    rounds_ms.push_back(context_.now_ms());
    return Clock::time_point::max();
  }
  std::vector<std::uint64_t> rounds_ms;
};

BOOST_AUTO_TEST_SUITE(hostile)

BOOST_AUTO_TEST_CASE(work_delays_the_next_input) {
  Context context({});
  SlowParty party(context);
  for (const std::uint64_t ms : {5, 6, 2000}) context.scheduler.at(ms, [&] { party.on_input(); });
  context.scheduler.run_for(3000);
  BOOST_TEST(party.rounds_ms == (std::vector<std::uint64_t>{5, 1005, 2000}));
}

BOOST_AUTO_TEST_CASE(calls_end_while_the_floods_go_on) {
  FaultCounts sums;
  for (const char* const engine : {"pbft", "raft"}) {
    for (std::uint64_t seed = 1; seed <= testing::by_tier(5, 100); ++seed) {
      const RunResult outcome =
          scenario::run_under_oracles(scenario::draw_scenario(seed, {engine, 0, 100, scenario::Profile::hostile, {}}));
      if (outcome.violation) {
        BOOST_ERROR(outcome.violation->property << ": " << outcome.violation->detail
                                                << "\nrerun: breakwater sim --engine " << engine
                                                << " --replicas mixed --profile hostile --seed " << seed);
      }
      for (const auto& [name, count] : outcome.faults) sums[name] += count;
    }
  }
  for (const char* name : {"flood", "flooder-throttled", "frame-stalled", "link-replaced"})
    BOOST_TEST(sums[name] > 0u, name << " never took effect");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::sim::hostile_test
