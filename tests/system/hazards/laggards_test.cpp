// Correct replicas miss more slots than the archives keep, while liars withhold messages selectively.
#include <boost/test/unit_test.hpp>
#include <cstdlib>

#include "core/random.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/sample.hpp"
#include "tests/system/hazards/fixture.hpp"

namespace breakwater::hazards {
namespace {

// Uses the shortest archives that replica/archive_quota.cpp allows.
sim::ClusterOptions with_short_archives(sim::ClusterOptions options) {
  options.archive_retention = 2 * options.log_window + options.checkpoint_interval;
  options.rollback_detection_ticks = 120;
  return options;
}

// Makes one booking per slot. Stops at the first booking that is not answered.
void book(Fixture& fixture, std::uint64_t slots) {
  for (std::uint64_t i = 0; i < slots && fixture.answered(5'000); ++i) fixture.reserve(1 + i % 16, fixture.now_ms());
  fixture.answered(5'000);
}

void restart_correct(Fixture& fixture) {
  for (const std::uint32_t id : fixture.correct()) {
    if (fixture.host(id).is_up()) fixture.host(id).crash();
    fixture.host(id).restart();
  }
}

// The liars keep some kinds of message from some replicas, and perhaps vote on a checkpoint that does not exist.
void choose_attacks(Fixture& fixture, Random& random, std::uint32_t replicas) {
  std::set<std::pair<std::string_view, std::uint32_t>> withheld;
  for (const char* kind : {"checkpoint", "stable-checkpoint", "decided-slot", "state-answer", "status", "new-view"}) {
    const bool from_all = random.percent(40);
    for (std::uint32_t to = 0; to < replicas; ++to) {
      if (from_all || random.percent(25)) withheld.emplace(kind, to);
    }
  }
  fixture.rule([&fixture, withheld](ReplicaId from, ReplicaId to, const Message& m) {
    return !fixture.options().is_byzantine(from.value) || !withheld.contains({m.name(), to.value});
  });
  for (std::uint32_t byzantine_id = 0; byzantine_id < replicas; ++byzantine_id) {
    if (!fixture.options().is_byzantine(byzantine_id) || !random.percent(30)) continue;
    const SignedStatement vote =
        fixture.sign(StatementKind::checkpoint, byzantine_id, 0, 8 * random.between(1, 40), Digest{{1}});
    fixture.broadcast_as(byzantine_id, std::make_shared<pbft::Checkpoint>(vote));
  }
}

void run_world(std::uint64_t seed) {
  Random random(seed);
  const std::uint32_t replicas = seed % 5 == 0 ? 7 : 4, f = replicas / 3;
  const auto anybody = [&] { return static_cast<std::uint32_t>(random.between(0, replicas - 1)); };
  sim::ClusterOptions options = group_of(replicas);
  options.seed = seed;
  options.log_window = 8 * random.between(2, 4);
  options.whole_rounds = random.percent(50);
  while (options.byzantine.size() < f) options.byzantine[anybody()] = kScripted;
  Fixture fixture(with_short_archives(options));
  fixture.open(250);
  for (std::uint64_t absences = random.between(1, 3); absences > 0; --absences) {
    Ids away;
    while (away.size() < f) {
      if (const std::uint32_t id = anybody(); !fixture.options().is_byzantine(id) && away.insert(id).second)
        fixture.host(id).crash();
    }
    fixture.clear_rule();
    book(fixture, random.between(0, 100));
    choose_attacks(fixture, random, replicas);
    book(fixture, random.between(0, 40));
    for (const std::uint32_t id : away) fixture.host(id).restart();
    fixture.run_for(random.between(0, 300));
    if (random.percent(40)) restart_correct(fixture);
  }
  for (const auto& [byzantine_id, strategy] : options.byzantine) fixture.host(byzantine_id).crash();
  fixture.answered(200'000);
  book(fixture, options.log_window);
  BOOST_TEST(fixture.heals_and_converges(), "seed " << seed << " " << fixture.violation());
}

BOOST_AUTO_TEST_SUITE(laggards)

BOOST_AUTO_TEST_CASE(no_donor_holds_the_stable_checkpoint) {
  for (const bool donors_restart : {false, true}) {
    Fixture fixture(with_short_archives(group_of(4, {{3, kScripted}})));
    fixture.open(250);
    fixture.host(2).crash();
    book(fixture, 95);
    fixture.run_for(100);
    fixture.rule([](ReplicaId from, ReplicaId, const Message& m) {
      return from != ReplicaId(3) || !m.name().ends_with("checkpoint");
    });
    book(fixture, donors_restart ? 10 : 24);
    fixture.host(3).crash();
    BOOST_REQUIRE(fixture.host(0).status().stable_checkpoint.value == 96u);
    if (donors_restart) restart_correct(fixture);
    BOOST_TEST(fixture.heals_and_converges());
  }
}

BOOST_AUTO_TEST_CASE(slots_from_before_a_state_transfer_expire_too) {
  for (const bool restarts : {false, true}) {
    sim::ClusterOptions options = group_of(4);
    options.archive_retention = 100;
    Fixture fixture(options);
    fixture.open(250);
    book(fixture, 10);
    fixture.host(3).crash();
    book(fixture, 60);
    fixture.rule([](ReplicaId, ReplicaId, const Message& m) { return m.name() != "decided-slot"; });
    fixture.host(3).restart();
    BOOST_REQUIRE(fixture.run_until([&] { return fixture.host(3).status().executed.value >= 64; }, 10'000));
    fixture.clear_rule();
    if (restarts) restart_correct(fixture);
    book(fixture, 110);
    BOOST_TEST(fixture.heals_and_converges(), fixture.violation());
    BOOST_TEST(fixture.archive(3).size() == 100u);
  }
}

// For more seeds: BREAKWATER_SEEDS=2000 build/release/tests/test_hazards --run_test=laggards
BOOST_AUTO_TEST_CASE(the_correct_replicas_go_on_when_the_liars_fall_silent) {
  for (const std::uint64_t seed : testing::sampled_seeds(testing::by_tier(10, 30))) run_world(seed);
}

BOOST_AUTO_TEST_CASE(a_raft_follower_is_seen_to_have_caught_up_though_its_answers_were_lost) {
  sim::ClusterOptions options = group_of(3);
  options.engine = "raft";
  options.snapshot_lag = 40;
  Fixture fixture(options);
  fixture.open(250);
  std::uint32_t leader = 0;
  while (fixture.host(leader).status().role != ReplicaRole::leader) ++leader;
  fixture.run_for(200);
  fixture.host((leader + 1) % 3).crash();
  book(fixture, 64 - fixture.host(leader).status().executed.value);  // it ends on a checkpoint
  fixture.run_for(200);
  int results = 0;
  fixture.rule(
      [&](ReplicaId, ReplicaId, const Message& m) { return m.name() != "install-snapshot-result" || ++results > 2; });
  fixture.host((leader + 1) % 3).restart();
  fixture.host((leader + 2) % 3).crash();
  fixture.reserve(1, 1);
  BOOST_TEST(fixture.answered());
  BOOST_TEST(results > 0);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::hazards
