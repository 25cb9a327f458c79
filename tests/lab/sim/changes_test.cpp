// Seeded worlds whose group changes. More of them: breakwater sim --profile changes --replicas mixed --seeds A..B
#include <boost/test/unit_test.hpp>

#include "lab/scenario/draw/draw.hpp"
#include "lab/scenario/simulate.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/sample.hpp"

namespace breakwater::sim::changes_test {
namespace {

void expect_clean(std::uint64_t seed, const scenario::DrawOptions& options, FaultCounts& faults) {
  const RunResult outcome = scenario::run_under_oracles(scenario::draw_scenario(seed, options));
  if (outcome.violation)
    BOOST_ERROR("seed " << seed << ": " << outcome.violation->property << ": " << outcome.violation->detail);
  for (const auto& [name, count] : outcome.faults) faults[name] += count;
}

BOOST_AUTO_TEST_SUITE(changes)

BOOST_AUTO_TEST_CASE(groups_change_under_faults) {
  FaultCounts faults;
  for (const std::string_view engine : {"pbft", "raft"}) {
    scenario::DrawOptions options;
    options.engine = engine;
    options.profile = scenario::Profile::changes;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) expect_clean(seed, options, faults);
  }
  BOOST_TEST(faults["reconfig"] > 80u);
  for (const char* name : {"newcomer", "switched-off", "disk-wiped", "client-change", "leaked-keys", "false-end-vote",
                           "false-chain", "lie-to-learner", "void-slot-offered"}) {
    BOOST_TEST(faults[name] > 0u, name << " never took effect");
  }
}

BOOST_AUTO_TEST_CASE(a_bad_signature_that_a_byzantine_primary_lets_in_is_no_violation) {
  constexpr std::uint64_t kBadSignatureAndAuthenticators = 6;  // see Attacker::act_as_byzantine_client
  ClusterOptions options;
  options.seed = 6;  // its world is audited
  options.may_change = true;
  options.spare_hosts = 4;
  options.byzantine[0] = "favour:client=5";
  Run running(options, false, nullptr);
  running.world().clients().submit(0, booking::Open{"V", "A", 20, {}});
  running.advance(1000);
  fault::inject(running.world(), fault::LyingClient{kBadSignatureAndAuthenticators});
  running.advance(3000);
  running.end_faults();
  running.check_recovery();
  if (const auto& violation = running.violation()) BOOST_ERROR(violation->property << ": " << violation->detail);
  BOOST_TEST(running.audit().signatures.requests_forged > 0u);
}

BOOST_AUTO_TEST_CASE(a_sample_of_the_schedules_of_a_reconfiguration) {
  constexpr std::uint64_t kSchedules = 16'384;
  const std::uint64_t stride = testing::by_tier(487, 163);  // a prime, so that every digit varies
  scenario::DrawOptions options;
  options.profile = scenario::Profile::reconfig;
  options.commands = 20;
  FaultCounts faults;
  std::uint64_t worlds = 0;
  for (std::uint64_t seed = 1; seed <= kSchedules; seed += stride, ++worlds) expect_clean(seed, options, faults);
  BOOST_TEST(faults["reconfig"] == worlds);
  BOOST_TEST(faults["crash-at-commit"] > worlds / 2);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::sim::changes_test
