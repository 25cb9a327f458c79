// What liars leave of a PBFT group's rate over whole rotations, in modelled time
// (docs/design/timing.md).
#include "lab/pbft/throughput.hpp"

#include <boost/test/unit_test.hpp>

#include "lab/scenario/mutants.hpp"

namespace breakwater::sim::throughput_test {
namespace {

double kept(const ThroughputTrial& trial) {
  static const double calm_per_s = measure_throughput({.rotations = 1}).calls_per_s;
  const double share = measure_throughput(trial).calls_per_s / calm_per_s;
  BOOST_TEST_MESSAGE(trial.strategy << "; " << kClientAttackTexts[static_cast<std::size_t>(trial.clients)] << ": "
                                    << share);
  return share;
}

double kept_without_the_rule(const ThroughputTrial& trial) {
  scenario::switch_mutant("slowness-ignored");
  const double share = kept(trial);
  scenario::switch_mutant("");
  return share;
}

}  // namespace

BOOST_AUTO_TEST_SUITE(throughput)

// The clients fall into step with each other and out of it again, which nearly doubles the latency that backups see.
BOOST_AUTO_TEST_CASE(a_calm_group_changes_its_view_only_as_planned) {
  constexpr double kShortestTenureS = 14.4;
  BOOST_TEST(measure_throughput({.rotations = 4}).views_per_s < 1 / kShortestTenureS);
}

BOOST_AUTO_TEST_CASE(no_simple_strategy_of_a_primary_leaves_less_than_nine_tenths) {
  for (const char* strategy :
       {"slow", "slow:delay_ms=30", "slow:delay_ms=10", "censor", "leave-out", "favour", "relayed-only"})
    BOOST_TEST(kept({.strategy = strategy}) >= 0.9, strategy);
}

BOOST_AUTO_TEST_CASE(the_best_attack_found_does_more_harm_than_those) {
  const double share = kept({.strategy = "slowest"});
  BOOST_TEST(share < 0.93);
  BOOST_TEST(share > 0.8);
}

BOOST_AUTO_TEST_CASE(lying_clients_alone_leave_nine_tenths) {
  BOOST_TEST(kept({.clients = ClientAttack::blame_all_primaries, .rotations = 4}) >= 0.9);
}

// Liars choose what their clients do, so the worst choice with the rule is compared with the worst one without it.
BOOST_AUTO_TEST_CASE(liars_with_lying_clients_do_no_more_harm_than_without_the_rule) {
  double least = 1, least_without_the_rule = 1;
  for (const ClientAttack clients : {ClientAttack::blame_correct_primaries, ClientAttack::blame_all_primaries,
                                     ClientAttack::flood_byzantine_primaries}) {
    const ThroughputTrial trial{.strategy = "slowest:moves=61220", .clients = clients, .rotations = 6};
    least = std::min(least, kept(trial));
    least_without_the_rule = std::min(least_without_the_rule, kept_without_the_rule(trial));
  }
  BOOST_TEST(least >= least_without_the_rule - 0.03);  // the first rotations have an advance
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::sim::throughput_test
