// Every outcome must match the independent oracle (tests/oracle), in order. One desk sends one request at a time.
#include <boost/test/unit_test.hpp>

#include "tests/integration/expectations.hpp"

namespace oracle_test {

namespace {

using namespace breakwater::testing;

constexpr int kCommands = 400;

std::string script(const char* name) { return std::string(BREAKWATER_SOURCE_DIR "/tests/oracle/") + name; }

ProcessResult compare(const ClusterRig& rig, const std::filesystem::path& trace, const std::string& capacity,
                      const std::string& bundle = "1") {
  return run_process(
      {"python3", script("compare.py"), BREAKWATER_PROGRAM, rig.dir().string(), trace.string(), capacity, bundle});
}

}  // namespace

BOOST_AUTO_TEST_SUITE(oracle)

BOOST_AUTO_TEST_CASE(outcomes_are_the_oracles) {
  const ClusterRig rig;
  rig.start();
  const ProcessResult compared = compare(rig, rig.trace(1, kCommands), "default=3");
  BOOST_TEST(compared.exit_code == 0, compared);
  expect_safe(rig);
}

// A full bundle of these stays would cost more work than one slot allows.
BOOST_AUTO_TEST_CASE(each_stay_gets_the_suite_that_the_oracle_gives_it) {
  const ClusterRig rig;
  rig.start();
  const std::filesystem::path trace = rig.scratch_path("stays.csv");
  write_file(trace, run_process({"python3", script("make_stays.py"), "1", "600"}).out);
  const ProcessResult compared = compare(rig, trace, "A=70,default=3", "256");
  BOOST_TEST(compared.exit_code == 0, compared);
  BOOST_TEST(compared.out.contains("sold_out"), compared);
  BOOST_TEST(compared.out.contains("the longest has 128 voyages"), compared);
  expect_safe(rig);
}

// The comparison can fail: it objects when the group and the oracle have different suites.
BOOST_AUTO_TEST_CASE(a_wrong_expectation_is_noticed) {
  const ClusterRig rig;
  rig.start();
  const std::filesystem::path trace = rig.trace(1, 60);
  const auto accepted = [&](const char* capacity) {
    return run_process({"python3", script("booking_oracle.py"), trace.string(), "--capacity", capacity})
        .json()["accepted"];
  };
  BOOST_REQUIRE(accepted("default=2") < accepted("default=3"));

  // Existing voyages do not change, so the group keeps 3 suites per class, whatever capacity the comparison uses.
  const Json replayed = rig.ask({"replay", trace.string(), "--desks", "1", "--capacity", "default=3"});
  BOOST_TEST(replayed["accepted"] == accepted("default=3"));
  const ProcessResult compared = compare(rig, trace, "default=2");
  BOOST_TEST(compared.exit_code == 1, compared);
  BOOST_TEST(compared.out.contains("they differ"), compared);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace oracle_test
