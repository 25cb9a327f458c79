// Every scenario of this folder holds, and its trace is the golden one. `test_scenarios -- --rewrite` updates the
// traces.
#include <algorithm>
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "tests/scenarios/scenario.hpp"

namespace {

using namespace breakwater::testing;

std::vector<std::string> scenario_files() {
  std::vector<std::string> files;
  for (const auto& entry : std::filesystem::directory_iterator(BREAKWATER_SOURCE_DIR "/tests/scenarios")) {
    if (entry.path().extension() == ".txt") files.push_back(entry.path().string());
  }
  std::ranges::sort(files);
  return files;
}

bool rewriting() {
  const auto& suite = boost::unit_test::framework::master_test_suite();
  for (int i = 1; i < suite.argc; ++i) {
    if (std::string(suite.argv[i]) == "--rewrite") return true;
  }
  return false;
}

}  // namespace

BOOST_AUTO_TEST_SUITE(scenarios)

BOOST_DATA_TEST_CASE(scenario_holds, boost::unit_test::data::make(scenario_files()), file) {
  const Scenario scenario = read_scenario(file);
  const ScenarioResult result = run_scenario(scenario);
  for (const std::string& problem : result.problems) BOOST_ERROR(file << ": " << problem);
  if (rewriting()) {
    write_scenario(file, scenario, result.trace);
  } else {
    BOOST_TEST(result.trace == scenario.golden,
               file << ": another trace; if it is right, run test_scenarios -- --rewrite");
  }
}

// This scenario must fail. It shows that the scenario runner and its oracles detect errors.
BOOST_AUTO_TEST_CASE(a_false_expectation_is_noticed) {
  const ScenarioResult result = run_scenario({{"replicas 4", "open V A 1", "answered 5000", "expect accepted 2"}, ""});
  BOOST_TEST(result.problems.size() == 1u);
}

BOOST_AUTO_TEST_SUITE_END()
