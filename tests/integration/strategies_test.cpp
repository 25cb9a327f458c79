// A real process of a real group lies in each possible way. All clients are answered, and no honest replica is accused.
#include <algorithm>
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <ostream>

#include "faults/adversary/strategies.hpp"
#include "tests/integration/expectations.hpp"

namespace strategies_test {

namespace {

using namespace breakwater::testing;

constexpr int kCommands = 150;

struct Case {
  int liar;  // replica 0 is the first primary
  const char* strategy;
  bool convicted;  // true: signatures must convict the liar; false: they may
};
std::ostream& operator<<(std::ostream& out, const Case& c) { return out << c.liar << "=" << c.strategy; }

const Case kCases[] = {
    {0, "equivocate", true},
    {0, "silent", false},
    {0, "slow:delay_ms=50", false},
    {0, "slow:delay_ms=4000", false},
    {0, "censor:client=desk-2", false},
    {0, "leave-out:every=7", false},
    {0, "aloof", false},
    {0, "favour:client=desk-2", false},
    {0, "forge", true},
    {0, "double-vote", true},
    {1, "double-vote", true},
    {0, "bad-checkpoint", true},
    {1, "bad-view-change", false},
    {1, "bad-new-view", false},
    {2, "view-flood", false},
    {0, "replay", false},
    {1, "replay", false},
    {0, "lie-to-clients", false},
    {1, "bad-transfer", false},
    {0, "collude", false},
    {0, "corrupt", false},
    {0, "random", false},
    {1, "random:seed=2", false},
    {2, "bad-votes", false},
    {2, "stuffed-view-changes", false},
    {2, "far-behind", false},
    {2, "false-requests", false},
    {2, "accuse", false},
};

// These strategies lie in a view change. A silent primary causes one.
const Case kCasesInViewChanges[] = {{1, "bad-new-view", true}, {2, "bad-view-change", true}};

// A silent replica cannot ask for what it missed. With an empty log there, the audit could compare nothing.
void let_the_silent_one_catch_up(const ClusterRig& rig) {
  const std::uint64_t last = highest_executed(rig.status());
  rig.kill_replica(0);
  rig.start();
  BOOST_TEST(wait_until([&] { return executed(rig.status()["replicas"][0]) >= last; }));
}

void expect_only_liars_accused(const ClusterRig& rig, int liar, bool convicted) {
  const Json accused = expect_safe(rig)["accused"];
  const Json the_liar = Json::array({liar});
  BOOST_TEST((accused == the_liar || (!convicted && accused.empty())), "accused: " << accused.dump());
}

}  // namespace

BOOST_AUTO_TEST_SUITE(strategies)

BOOST_AUTO_TEST_CASE(every_strategy_is_run_here) {
  for (const std::string_view name : breakwater::adversary::strategy_names()) {
    const bool is_run = std::ranges::any_of(kCases, [&](const Case& c) {
      const std::string_view text = c.strategy;
      return text.substr(0, text.find(':')) == name;
    });
    BOOST_TEST(is_run, name);
  }
}

BOOST_DATA_TEST_CASE(one_liar_of_four, boost::unit_test::data::make(kCases), c) {
  const ClusterRig rig({"--fault-injection"});
  const std::string lie = std::to_string(c.liar) + "=" + c.strategy;
  rig.start({"--byzantine", lie});
  expect_all_answered(rig.run({"replay", rig.trace(3, kCommands).string(), "--desks", "8", "--json"}), kCommands);
  // This replica lied, and no other did.
  for (const Json status = rig.status(); const Json& replica : status["replicas"]) {
    const Json expected = replica["id"] == c.liar ? Json(c.strategy) : Json(nullptr);
    BOOST_TEST(replica["byzantine"] == expected, replica.dump());
  }
  if (lie == "0=silent") let_the_silent_one_catch_up(rig);
  expect_only_liars_accused(rig, c.liar, c.convicted);
}

BOOST_DATA_TEST_CASE(two_liars_of_seven, boost::unit_test::data::make(kCasesInViewChanges), c) {
  const ClusterRig rig({"--fault-injection", "--replicas", "7"});
  rig.start({"--byzantine", "0=silent", "--byzantine", std::to_string(c.liar) + "=" + c.strategy});
  expect_all_answered(rig.run({"replay", rig.trace(3, kCommands).string(), "--desks", "8", "--json"}), kCommands);
  let_the_silent_one_catch_up(rig);
  expect_only_liars_accused(rig, c.liar, c.convicted);
  for (const Json status = rig.status(); const Json& replica : status["replicas"]) {
    if (replica["up"] == true) BOOST_TEST(replica["view"] > 0, replica.dump());
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace strategies_test
