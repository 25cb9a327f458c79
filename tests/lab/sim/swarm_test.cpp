// Seeded worlds. A failing seed is printed with the one command that reruns it; more of them:
//   breakwater sim --seeds A..B --replicas mixed
#include <fmt/format.h>

#include <algorithm>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <set>

#include "crypto/keys.hpp"
#include "lab/scenario/draw/draw.hpp"
#include "lab/scenario/simulate.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/sample.hpp"

namespace breakwater::sim::swarm_test {
namespace {

struct Crypto {
  Crypto() { BOOST_REQUIRE(!crypto_init().has_value()); }
};

std::string rerun(std::uint64_t seed, const std::string& more) {
  return fmt::format("\nrerun: breakwater sim --seed {} {}", seed, more);
}

scenario::DrawOptions mixed(scenario::Profile profile = scenario::Profile::mixed) {
  scenario::DrawOptions options;
  options.replicas = 0;
  options.profile = profile;
  return options;
}

// Totals over many worlds, to check that certain events happened in some of them.
struct Sums {
  FaultCounts faults;
  std::uint64_t moved = 0, worlds = 0;
  void add(const RunResult& outcome) {
    for (const auto& [name, count] : outcome.faults) faults[name] += count;
    moved += outcome.other_view_changes > 0;
    ++worlds;
  }
};

void expect_clean(std::uint64_t seed, const scenario::Scenario& plan, const std::string& more, Sums& sums) {
  const RunResult outcome = scenario::run_under_oracles(plan);
  if (outcome.violation) {
    BOOST_ERROR("seed " << seed << ": " << outcome.violation->property << ": " << outcome.violation->detail
                        << rerun(seed, more));
  }
  sums.add(outcome);
}

BOOST_TEST_GLOBAL_FIXTURE(Crypto);

BOOST_AUTO_TEST_SUITE(swarm)

BOOST_AUTO_TEST_CASE(every_seed_is_safe_and_then_live) {
  Sums sums;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    expect_clean(seed, scenario::draw_scenario(seed, mixed()), "--replicas mixed", sums);
  }
  // The faults must have taken effect, or the swarm proves nothing.
  BOOST_TEST(sums.moved > 100u);
  for (const fault::Fault& kind : fault::all_kinds()) {
    const std::string name(fault::kind_of(kind).counter);
    if (name.empty() || std::holds_alternative<fault::RollBack>(kind)) continue;  // that is only for Raft
    if (fault::kind_of(kind).needs_files) continue;                               // see real_stores_keep_their_promises
    BOOST_TEST(sums.faults[name] > 0u, name << " never took effect");
  }
  for (const char* name : {"message-lost", "message-repeated", "long-delay", "quorum-delayed", "message-clogged"}) {
    BOOST_TEST(sums.faults[name] > 100u, name << " hardly took effect");
  }
  for (const char* name :
       {"late-attempt-from-proxy", "late-attempt-from-network", "late-attempt-from-paused-replica",
        "late-attempt-from-liar", "late-attempt-at-tombstone", "deadline-passed", "call-table-full"}) {
    BOOST_TEST(sums.faults[name] > 0u, name << " never took effect");
  }
}

// More than f replicas lie, and agreement breaks. The audit after each world must report that, and name only liars.
BOOST_AUTO_TEST_CASE(proofs_are_true_when_agreement_breaks) {
  Sums sums;
  for (std::uint64_t seed = 1; seed <= testing::by_tier(12, 30); ++seed) {
    expect_clean(seed, scenario::draw_scenario(seed, mixed(scenario::Profile::colluders)),
                 "--replicas mixed --profile colluders", sums);
  }
  BOOST_TEST(sums.faults["slot-decided-twice"] > testing::by_tier(1, 5));
}

BOOST_AUTO_TEST_CASE(brutal_worlds) {
  Sums sums;
  for (const std::uint64_t seed : testing::sampled_seeds(testing::by_tier(4, 8))) {
    expect_clean(seed, scenario::draw_scenario(seed, mixed(scenario::Profile::brutal)),
                 "--replicas mixed --profile brutal", sums);
  }
}

BOOST_AUTO_TEST_CASE(damaged_stores_are_repaired) {
  Sums sums;
  for (std::uint64_t seed = 1; seed <= testing::by_tier(5, 30); ++seed) {
    expect_clean(seed, scenario::draw_scenario(seed, mixed(scenario::Profile::damage)),
                 "--replicas mixed --profile damage", sums);
  }
  BOOST_TEST(sums.faults["store-repaired"] > 0u);
}

BOOST_AUTO_TEST_CASE(real_stores_keep_their_promises) {
  Sums sums;
  for (std::uint64_t seed = 1; seed <= testing::by_tier(12, 60); ++seed) {
    scenario::DrawOptions options = mixed(scenario::Profile::disk);
    options.engine = seed % 4 == 0 ? "pbft" : "raft";
    const scenario::Scenario plan = scenario::draw_scenario(seed, options);
    expect_clean(seed, plan, "--replicas mixed --profile disk --engine " + options.engine, sums);
    if (seed == 1)
      BOOST_TEST(scenario::run_under_oracles(plan).trace_hash == scenario::run_under_oracles(plan).trace_hash);
  }
  for (const char* name : {"damage-files", "power-cut", "no-room", "scrub", "rebuilt", "rebuilt-from-memory",
                           "rebuilt-in-place", "store-refused", "store-repaired"})
    BOOST_TEST(sums.faults[name] > 0u, name << " never happened");
}

BOOST_AUTO_TEST_CASE(liars_come_and_go) {
  Sums sums;
  for (const std::uint64_t seed : testing::sampled_seeds(testing::by_tier(10, 20))) {
    scenario::DrawOptions options;
    options.profile = scenario::Profile::intermittent;
    expect_clean(seed, scenario::draw_scenario(seed, options), "--profile intermittent", sums);
  }
}

BOOST_AUTO_TEST_CASE(calm_worlds_change_their_view_only_as_planned) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const RunResult outcome =
        scenario::run_under_oracles(scenario::draw_scenario(seed, mixed(scenario::Profile::calm)));
    BOOST_TEST(!outcome.violation.has_value());
    BOOST_TEST(outcome.hand_overs > 0u, "seed " << seed);
    BOOST_TEST(outcome.other_view_changes == 0u, "seed " << seed);
    BOOST_TEST(outcome.faults.empty());
  }
}

// Returns those of the outcomes that no command of some worlds has.
std::set<std::string> missed_by_calm_worlds(std::set<std::string> outcomes) {
  for (std::uint64_t seed = 1; seed <= 100 && !outcomes.empty(); ++seed) {
    const scenario::Scenario plan = scenario::draw_scenario(seed, mixed(scenario::Profile::calm));
    Cluster world(plan.options);
    for (const scenario::Step& step : plan.steps) {
      world.run_for(step.when.value - world.now_ms());
      if (const auto* book = std::get_if<scenario::Book>(&step.action))
        world.clients().submit(book->client.value, book->command);
    }
    BOOST_TEST(world.run_until([&] { return world.all_answered(); }, 10'000));
    for (std::size_t i = 0; i < world.clients().submissions(); ++i) {
      const booking::Command& command = world.clients().submission(i).command;
      const booking::Guard guard = guard_of(command);
      outcomes.erase(std::string(kind_of(command)) + (guard.fence ? " under a token" : "") +
                     (guard.epoch ? " in an epoch" : "") +
                     (world.clients().submission(i).result->accepted
                          ? " accepted"
                          : " " + std::string(name_of(world.clients().submission(i).result->reason))));
    }
  }
  return outcomes;
}

BOOST_AUTO_TEST_CASE(the_commands_meet_the_rules_of_fencing) {
  const std::set<std::string> missed = missed_by_calm_worlds(
      {"acquire accepted", "acquire lease_held", "renew accepted", "renew stale_token", "release accepted",
       "release stale_token", "check-fence accepted", "check-fence stale_token", "bump-epoch accepted",
       "bump-epoch stale_epoch", "assign-shard accepted", "assign-shard stale_epoch", "reserve under a token accepted",
       "reserve under a token stale_token", "cancel under a token stale_token", "reserve in an epoch accepted",
       "reserve in an epoch stale_epoch"});
  BOOST_TEST(missed == std::set<std::string>());
}

// Twins (Bano et al. 2020): two copies of one replica share one key. This runs every 293rd enumerated schedule, and
// some random ones for larger groups. To run all: `breakwater sim --profile twins --seeds 1..16384`.
BOOST_AUTO_TEST_CASE(twins) {
  Sums sums;
  for (std::uint64_t seed = 1; seed <= 16'384; seed += testing::by_tier(881, 293)) {
    scenario::DrawOptions options;
    options.profile = scenario::Profile::twins;
    options.commands = 30;
    expect_clean(seed, scenario::draw_scenario(seed, options), "--profile twins --commands 30", sums);
  }
  for (std::uint64_t seed = 20'001; seed <= 20'010; ++seed) {
    expect_clean(seed, scenario::draw_scenario(seed, mixed(scenario::Profile::twins)),
                 "--profile twins --replicas mixed", sums);
  }
  BOOST_TEST(sums.moved * 2 > sums.worlds);
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_AUTO_TEST_SUITE(simulator)

BOOST_AUTO_TEST_CASE(one_seed_is_one_world) {
  RunResult previous;
  for (const std::uint64_t seed : testing::sampled_seeds(testing::by_tier(2, 4))) {
    const RunResult once = scenario::run_under_oracles(scenario::draw_scenario(seed, mixed())),
                    again = scenario::run_under_oracles(scenario::draw_scenario(seed, mixed()));
    BOOST_TEST(once.trace_hash == again.trace_hash, "seed " << seed);
    BOOST_TEST(once.faults == again.faults);
    BOOST_TEST(once.trace_hash != std::exchange(previous, once).trace_hash);
  }
}

// The canary: with a quorum of two, working checkers must object.
scenario::Scenario canary() {
  scenario::Scenario plan = scenario::draw_scenario(1, {.byzantine = {{0, "equivocate"}}});
  plan.options.weakened_quorum = 2;
  return plan;
}

BOOST_AUTO_TEST_CASE(the_canary_fails) {
  const RunResult outcome = scenario::run_under_oracles(canary());
  BOOST_REQUIRE(outcome.violation.has_value());
  BOOST_TEST(!outcome.violation->property.empty());
}

BOOST_AUTO_TEST_CASE(each_two_choices_of_a_seed_occur_in_every_combination) {
  std::set<std::tuple<std::size_t, bool, std::size_t, bool>> seen;
  std::size_t count = 0;
  for (std::uint64_t seed = 1; seed <= 20'000; ++seed) {
    const scenario::Scenario drawn = scenario::draw_scenario(seed, {.commands = 1});
    const auto has = [&]<class F>(F) { return std::ranges::any_of(drawn.steps, &scenario::Step::as<F>); };
    const ClusterOptions& o = drawn.options;
    const std::array choices = {seed % 4 == 0,
                                o.sessions == 2,
                                o.real_crypto,
                                o.rollback_detection_ticks > 0,
                                o.log_window == 2 * o.checkpoint_interval,
                                o.may_change,
                                o.closes_links,
                                o.hands_over,
                                o.max_delay_ms == 30,
                                has(fault::HostileFrames{}),
                                has(fault::LateAttempt{})};
    count = choices.size();
    for (std::size_t a = 0; a < count; ++a) {
      for (std::size_t b = 0; b < a; ++b) seen.emplace(a, choices[a], b, choices[b]);
    }
  }
  BOOST_TEST(seen.size() == 4 * count * (count - 1) / 2);
}

// A signature that is absent or forged is refused, by the fake signatures and by Ed25519.
BOOST_DATA_TEST_CASE(nobody_signs_for_another, boost::unit_test::data::make({false, true}), real) {
  const Digest cluster = hash("a world", {});
  const FakeCrypto crypto(cluster, real);
  const Signatory one{SignerRole::replica, 1}, two{SignerRole::replica, 2};
  const Statement statement{StatementKind::commit, cluster, one, ViewNumber(0), SequenceNumber(1), hash("batch", {})};
  FakeSigner signer(crypto, one), other(crypto, two);
  BOOST_TEST(crypto.verifies({statement, signer.sign(statement)}));
  BOOST_TEST(!crypto.verifies({statement, Signature{}}));
  BOOST_TEST(!crypto.verifies({statement, other.sign(statement)}));
  Statement as_two = statement;
  as_two.signer = two;
  BOOST_TEST(!crypto.verifies({statement, other.sign(as_two)}));
  Statement elsewhere = statement;
  elsewhere.cluster = hash("another world", {});
  BOOST_TEST(!crypto.verifies({elsewhere, signer.sign(elsewhere)}));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::sim::swarm_test
