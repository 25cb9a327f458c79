// Each strategy, under each engine and in each role: it counts its lies, and a run without a lie is no result.
#include <fmt/format.h>

#include <boost/test/unit_test.hpp>

#include "bench/fault_scenario.hpp"
#include "lab/scenario/file.hpp"
#include "lab/scenario/simulate.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/sample.hpp"

namespace breakwater::scenario::lies_test {
namespace {

using adversary::Need;

// Plays what `bench --fault FAULT` plays, with the scenario's own load. Returns whether the liar has acted.
bool acts(std::string_view engine, const std::string& fault, std::uint64_t fault_ms, std::uint64_t duration_ms) {
  Scenario scenario = parse(fmt::format("engine = \"{}\"", engine), "", Target::simulator).value();
  scenario.load = Load{.duration_ms = duration_ms};
  // With a short log, a replica needs a donor after a cut of a few seconds.
  scenario.options.checkpoint_interval = 8;
  scenario.options.log_window = 32;
  scenario.steps = bench::steps_of_fault(fault, engine, fault_ms).value();
  const Verdict verdict = simulate(scenario).verdict;

  BOOST_TEST_REQUIRE(verdict.lies.size() == 1u);
  const bool has_acted = verdict.lies.begin()->second > 0;
  if (!verdict.ended_at_violation()) BOOST_TEST(omissions(scenario, verdict).empty() == has_acted, fault);
  return has_acted;
}

BOOST_AUTO_TEST_SUITE(lies)

// An engine's table says what each strategy needs. `bench --fault` and the advice for an idle liar rely on it.
BOOST_AUTO_TEST_CASE(each_strategy_acts_in_the_roles_that_its_table_names) {
  for (const LabDescriptor* lab : labs()) {
    for (const std::uint64_t i : testing::sampled_below(lab->strategies.size(), testing::by_tier(3, 1))) {
      const adversary::StrategyEntry& strategy = lab->strategies[i];
      const std::string name(strategy.name);
      if (!adversary::parse_strategy(name, lab->engine)) continue;
      BOOST_TEST_CONTEXT(lab->engine << ", " << name) {
        const Need need = strategy.need;
        BOOST_TEST(acts(lab->engine, "primary=" + name, 80, 2000) == (need == Need::nothing || need == Need::to_lead));
        BOOST_TEST(acts(lab->engine, "backup=" + name, 80, 2000) == (need == Need::nothing || need == Need::to_follow));
        if (need != Need::nothing && need != Need::to_lead && need != Need::to_follow)
          BOOST_TEST(acts(lab->engine, name, 200, 8000));
      }
    }
  }
}

BOOST_AUTO_TEST_CASE(a_strategy_that_can_never_act_is_refused) {
  const std::pair<const char*, const char*> kRefused[] = {{"raft", "accuse"},
                                                          {"pbft", "censor:client=desk-77"},
                                                          {"pbft", "collude:with=9"},
                                                          {"pbft", "slow:delay_ms=0"},
                                                          {"pbft", "bad-votes:kb_per_s=0"}};
  for (const auto& [engine, strategy] : kRefused) {
    const auto file = [&](std::string_view name) {
      return fmt::format(
          "engine = \"{}\"\nbyzantine = [0]\n[[step]]\naction = \"strategy\"\nreplica = 0\nname = \"{}\"", engine,
          name);
    };
    BOOST_TEST(parse(file("silent"), "", Target::simulator).has_value());
    BOOST_TEST(!parse(file(strategy), "", Target::simulator).has_value(), strategy);
  }
}

BOOST_AUTO_TEST_CASE(an_idle_liar_gets_advice_unless_the_file_expects_it) {
  const std::string idle = "byzantine = [3]\n[[step]]\naction = \"strategy\"\nreplica = 3\nname = \"forge\"\n";
  const auto differences_of = [](const std::string& text) {
    const Scenario scenario = parse(text, "", Target::simulator).value();
    return differences(scenario, simulate(scenario).verdict);
  };
  BOOST_TEST(differences_of(idle).at(0).contains("'forge' acts only while its replica is the primary"));
  BOOST_TEST(differences_of("byzantine = [3]").at(0).contains("replica 3 is Byzantine, but never lied"));
  BOOST_TEST(differences_of(idle + "[expect]\nlies = 0").empty());
  BOOST_TEST(differences_of(idle + "[expect]\nlies = { 3 = \"..1\" }").empty());

  const std::string rule = "[[rule]]\nfrom = [3]\nmessage = 'reply'\naction = 'mutate'\nfield = 'accepted'\n";
  BOOST_TEST(differences_of(idle + rule).at(0).contains("never lied as its strategy says"));
  for (const std::string action : {"crash-at-commit", "disk-full"}) {
    const std::string step = "[[step]]\naction = '" + action + "'\nreplica = 3\nskip = ";
    BOOST_TEST(differences_of(step + "1000000").at(0).contains("never struck"));
    BOOST_TEST(differences_of(step + "1").empty());
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::scenario::lies_test
