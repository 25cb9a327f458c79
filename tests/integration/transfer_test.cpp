// State transfer between real processes. A replica that missed more than the log window fetches the state, and one of
// its donors lies.
#include <boost/test/unit_test.hpp>

#include "tests/integration/expectations.hpp"

namespace transfer_test {

namespace {

using namespace breakwater::testing;

}  // namespace

BOOST_AUTO_TEST_SUITE(state_transfer)

BOOST_AUTO_TEST_CASE(a_replica_that_missed_the_window_fetches_the_state) {
  constexpr int kBefore = 200, kMissed = 1200, kMaxTries = 25;
  const ClusterRig rig({"--fault-injection"});
  rig.set("log_window", "32");
  rig.start({"--byzantine", "1=bad-transfer"});
  const auto work = [&](int seed, int commands) {
    // Open enough suites for all attempts: a replay in which every command is refused would count as a fault.
    const std::string trace = rig.trace(seed, commands).string();
    expect_all_answered(rig.run({"replay", trace, "--desks", "4", "--capacity", "default=5000", "--json"}), commands);
  };
  work(6, kBefore);
  // The missed slots also arrive one by one, and may all arrive before the state.
  std::uint64_t first = 1;
  for (int attempt = 0; attempt < kMaxTries && first <= 64; ++attempt) {
    rig.kill_replica(3);
    work(100 + attempt, kMissed);
    rig.start();
    expect_agreement(rig);
    // The checkpoint may have been the group's last slot, so add some slots after it.
    work(200 + attempt, 50);
    expect_agreement(rig);
    const Json slots = rig.ask({"log", "--replica", "3"})["slots"];
    BOOST_TEST_REQUIRE(!slots.empty());
    first = slots.front()["sequence"];
  }
  // The replica has the slots from the checkpoint on, and none of those that it missed.
  BOOST_TEST(first > 64u);
  BOOST_TEST(rig.ask({"log", "--replica", "0"})["slots"].front()["sequence"] == 1);

  // The replica votes: the group survives the loss of another replica.
  rig.kill_replica(0);
  expect_all_answered(rig.run({"replay", rig.trace(8, 50).string(), "--desks", "4", "--json"}), 50);
  const Json report = expect_safe(rig);
  BOOST_TEST(report["accused"].empty());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace transfer_test
