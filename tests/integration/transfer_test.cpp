// State transfer between real processes: who missed more than the log window fetches the state, with a liar among its
// donors.
#include <boost/test/unit_test.hpp>

#include "tests/integration/expectations.hpp"

namespace transfer_test {

namespace {

using namespace breakwater::testing;

}  // namespace

BOOST_AUTO_TEST_SUITE(state_transfer)

BOOST_AUTO_TEST_CASE(a_replica_that_missed_the_window_fetches_the_state) {
  constexpr int kBefore = 200, kMissed = 1200, kMostTries = 25;
  const HarborRig rig({"--fault-injection"});
  rig.set("log_window", "32");
  rig.start({"--byzantine", "1=bad-transfer"});
  const auto work = [&](int seed, int commands) {
    // Suites enough for all tries: a replay that is refused everything would count as a fault.
    const std::string trace = rig.trace(seed, commands).string();
    expect_all_answered(rig.run({"replay", trace, "--desks", "4", "--capacity", "default=5000", "--json"}), commands);
  };
  work(6, kBefore);
  // The slots that it missed come one by one, too, and may all be there before the state is.
  std::uint64_t first = 1;
  for (int attempt = 0; attempt < kMostTries && first <= 64; ++attempt) {
    rig.kill_replica(3);
    work(100 + attempt, kMissed);
    rig.start();
    expect_agreement(rig);
    // The checkpoint may have been the group's last slot: now there are some after it.
    work(200 + attempt, 50);
    expect_agreement(rig);
    const Json slots = rig.ask({"log", "--replica", "3"})["slots"];
    BOOST_TEST_REQUIRE(!slots.empty());
    first = slots.front()["sequence"];
  }
  // It has the slots from the checkpoint on, and none of those that it missed.
  BOOST_TEST(first > 64u);
  BOOST_TEST(rig.ask({"log", "--replica", "0"})["slots"].front()["sequence"] == 1);

  // It votes: without another replica the group goes on.
  rig.kill_replica(0);
  expect_all_answered(rig.run({"replay", rig.trace(8, 50).string(), "--desks", "4", "--json"}), 50);
  const Json report = expect_safe(rig);
  BOOST_TEST(report["accused"].empty());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace transfer_test
