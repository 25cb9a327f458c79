// More than f replicas collude, with the strategies that users can start. Agreement breaks, and the stores identify the
// liars (hazard 20).
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "audit/audit.hpp"
#include "pbft/evidence/proofs.hpp"
#include "replica/replica.hpp"
#include "replica/superseded_history.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/pbft_config.hpp"
#include "tests/support/sample.hpp"
#include "tests/system/hazards/fixture.hpp"

using namespace breakwater;
using namespace breakwater::hazards;

BOOST_AUTO_TEST_SUITE(colluders)

// Each liar knows the other liars.
static std::map<std::uint32_t, std::string> colluding(const Ids& ids) {
  std::map<std::uint32_t, std::string> out;
  for (const std::uint32_t id : ids) {
    Ids others = ids;
    others.erase(id);
    out[id] = others.empty() ? "collude:from=2" : fmt::format("collude:from=2,with={}", fmt::join(others, "+"));
  }
  return out;
}

static audit::Report run_audit(Fixture& fixture) {
  std::map<ReplicaId, audit::AuditedStore> stores;
  for (std::uint32_t id = 0; id < fixture.options().replicas; ++id) {
    if (fixture.host(id).is_up()) stores[ReplicaId(id)] = &fixture.host(id).store();
  }
  const audit::AuditedGroup group{
      {fixture.group().roster(), pbft::kProofFormat, fixture.group().execution_settings()},
      pbft::make_proof_checker(fixture.group().crypto(), testing::simulated_config(fixture, 0))};
  return audit::run_audit(group, stores, [](auto, auto) {});
}

static Ids accused(const audit::Report& report) {
  Ids ids;
  for (const ReplicaId id : report.accused) ids.insert(id.value);
  return ids;
}

// The correct replicas of the two halves cannot hear each other.
static void partition_victims(Fixture& fixture) {
  const Ids correct = fixture.correct();
  std::map<std::uint32_t, bool> half;
  for (const std::uint32_t id : correct) half[id] = half.size() < correct.size() / 2;
  fixture.rule([half](ReplicaId from, ReplicaId to, const Message&) {
    const auto a = half.find(from.value), b = half.find(to.value);
    return a == half.end() || b == half.end() || a->second == b->second;
  });
}

static void race_for_a_suite(Fixture& fixture) {
  fixture.open();
  partition_victims(fixture);
  fixture.reserve(1, 101);
  fixture.reserve(2, 102);
  fixture.run_for(1500);
}

BOOST_AUTO_TEST_CASE(hazard_20_two_colluders_sell_a_suite_twice_and_are_named) {
  Fixture fixture(group_of(4, colluding({0, 1})));
  race_for_a_suite(fixture);
  BOOST_TEST(fixture.violation().find("agreement violated") != std::string::npos);
  BOOST_TEST(fixture.double_sale().find("sold 2 times") != std::string::npos);
  const Ids guilty{0, 1};
  for (const bool talking_again : {false, true}) {
    if (talking_again) {
      fixture.clear_rule();
      fixture.run_for(20'000);
    }
    const audit::Report report = run_audit(fixture);
    BOOST_TEST(report.violated());
    BOOST_TEST(!report.conflicts.empty());
    BOOST_TEST(!report.double_sold.empty());
    BOOST_TEST(report.accountability == audit::Accountability::complete);
    BOOST_TEST(accused(report) == guilty);
  }
}

// The halves meet again. A replica whose state differs from the certified state adopts the certified one. It keeps the
// certificates of its own decisions, so the proof survives.
BOOST_AUTO_TEST_CASE(hazard_20_the_proof_outlives_the_meeting_of_the_halves) {
  Fixture fixture(group_of(4, colluding({0, 1})));
  race_for_a_suite(fixture);
  // A state is certified only if both liars follow the same branch.
  BOOST_REQUIRE(fixture.host(0).replica().state_digest() == fixture.host(1).replica().state_digest());
  BOOST_REQUIRE(fixture.double_sale().find("sold 2 times") != std::string::npos);
  fixture.clear_rule();
  const auto has_given_up = [&] {
    return std::ranges::any_of(
        fixture.correct(), [&](std::uint32_t id) { return !installed_checkpoints(fixture.host(id).store())->empty(); });
  };
  for (std::uint64_t booking = 200; booking < 300 && !has_given_up(); ++booking) {
    fixture.reserve(3 + static_cast<std::uint32_t>(booking % 8), booking);
    fixture.run_for(500);
  }
  BOOST_REQUIRE(has_given_up());
  fixture.run_for(5000);
  const audit::Report report = run_audit(fixture);
  BOOST_TEST(report.violated());
  BOOST_TEST(!report.conflicts.empty());
  BOOST_TEST(!report.double_sold.empty());
  const Ids guilty{0, 1};
  BOOST_TEST(accused(report) == guilty);
}

BOOST_AUTO_TEST_CASE(hazard_20_three_colluders_of_seven) {
  Fixture fixture(group_of(7, colluding({0, 3, 5})));
  race_for_a_suite(fixture);
  BOOST_TEST(fixture.double_sale().find("sold 2 times") != std::string::npos);
  const Ids guilty{0, 3, 5};
  const audit::Report report = run_audit(fixture);
  BOOST_TEST(report.accountability == audit::Accountability::complete);
  BOOST_TEST(accused(report) == guilty);
}

// A replica keeps the new-view of each view that it enters, for a limited range of view numbers. The audit needs them
// to identify liars across views.
BOOST_AUTO_TEST_CASE(hazard_20_new_views_are_kept) {
  Fixture fixture(group_of(4, {{0, "silent"}}));
  fixture.clients().submit(1, booking::Show{"V", std::nullopt, std::nullopt});
  BOOST_TEST(fixture.answered());
  fixture.run_for(1000);
  for (const std::uint32_t id : {1u, 2u, 3u}) {
    std::vector<std::uint64_t> views;
    BOOST_REQUIRE(fixture.host(id).store().scan(Table::transcripts, {}, [&](ByteView, ByteView value) {
      const auto kept = pbft::decode_transcript(value);
      BOOST_REQUIRE(kept != nullptr);
      views.push_back(kept->view().value);
      return true;
    }));
    BOOST_TEST(views == std::vector<std::uint64_t>{1});
  }
}

// With at most f liars, the same lies sell nothing twice, whatever the network does.
BOOST_DATA_TEST_CASE(hazard_20_f_colluders_break_nothing, boost::unit_test::data::make({4u, 7u}), replicas) {
  const Ids byzantine = replicas == 4 ? Ids{0} : Ids{0, 1};
  Fixture fixture(group_of(replicas, colluding(byzantine)));
  race_for_a_suite(fixture);
  BOOST_TEST(fixture.violation() == "");
  BOOST_TEST(fixture.double_sale() == "");
  BOOST_TEST(fixture.heals_and_converges());
  for (const std::uint32_t id : fixture.accused()) BOOST_TEST(byzantine.contains(id));
  const audit::Report report = run_audit(fixture);
  BOOST_TEST(!report.violated());
  BOOST_TEST(report.accountability == audit::Accountability::no_conflict);
}

// Runs f+1 colluders on many networks, with partitions, loss, delay and crashes. Whenever a slot is decided twice, at
// least f+1 liars must be named. A correct replica must never be named.
static void swarm_of_colluders(std::uint32_t replicas, std::uint64_t seeds, std::uint64_t& conflicts) {
  const std::uint32_t f = (replicas - 1) / 3;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    Random random(seed);
    Ids byzantine;
    while (byzantine.size() < f + 1) byzantine.insert(static_cast<std::uint32_t>(random.below(replicas)));
    sim::ClusterOptions options = group_of(replicas, colluding(byzantine));
    options.seed = seed;
    options.max_delay_ms = 4 + random.below(40);
    options.drop_percent = static_cast<std::uint32_t>(random.below(10));
    options.duplicate_percent = static_cast<std::uint32_t>(random.below(10));
    Fixture fixture(options);
    fixture.open();
    std::uint64_t booking = 100;
    for (int round = 0; round < 6; ++round) {
      if (random.below(3) != 0) partition_victims(fixture);
      else fixture.clear_rule();
      const std::uint64_t asking = 1 + random.below(4);
      for (std::uint64_t i = 0; i < asking; ++i) {
        fixture.reserve(1 + static_cast<std::uint32_t>(random.below(8)), ++booking);
      }
      fixture.run_for(200 + random.below(4000));
      const auto victim = static_cast<std::uint32_t>(random.below(replicas));
      if (random.below(4) == 0 && fixture.host(victim).is_up()) {
        fixture.host(victim).crash();
        fixture.run_for(random.below(500));
        fixture.host(victim).restart();
      }
    }
    fixture.clear_rule();
    fixture.run_for(10'000);
    const audit::Report report = run_audit(fixture);
    const std::string where = fmt::format("seed {} of {}", seed, replicas);
    for (const std::uint32_t id : accused(report)) BOOST_TEST(byzantine.contains(id), where << ": accuses " << id);
    for (const std::uint32_t id : fixture.accused()) BOOST_TEST(byzantine.contains(id), where << ": convicts " << id);
    const bool answers = report.conflicts.empty() || report.accountability == audit::Accountability::complete;
    BOOST_TEST(answers, where << ": " << report.indeterminate_because);
    conflicts += !report.conflicts.empty();
  }
}

BOOST_AUTO_TEST_CASE(hazard_20_whenever_agreement_breaks_the_guilty_are_named) {
  std::uint64_t conflicts = 0;
  swarm_of_colluders(4, testing::by_tier(25, 75), conflicts);
  BOOST_TEST(conflicts > testing::by_tier(3, 10));
  conflicts = 0;
  swarm_of_colluders(7, testing::by_tier(15, 50), conflicts);
  BOOST_TEST(conflicts > testing::by_tier(0, 2));
}

static void book_until(Fixture& fixture, std::uint64_t slot) {
  for (std::uint64_t n = fixture.host(2).status().executed.value; n < slot; ++n) {
    fixture.reserve(3 + n % 8, 200 + n);
    BOOST_REQUIRE(fixture.answered());
  }
  BOOST_REQUIRE(fixture.run_until([&] { return fixture.host(2).status().stable_checkpoint.value == slot; }, 10'000));
}

// Two liars give replica 3 a history of its own. It learns of the other history, and fetches checkpoint 8. The state
// arrives only when checkpoint 24 is stable, so it has dropped its vote on 16. Then it executes slot 16 again.
BOOST_AUTO_TEST_CASE(a_replica_that_goes_back_signs_no_checkpoint_twice) {
  Fixture fixture(group_of(4, {{0, kScripted}, {1, kScripted}}));
  fixture.open(64);
  fixture.run_for(50);
  fixture.cut_off(3);
  for (std::uint64_t n = 2; n <= 24; ++n) {
    const BatchPtr batch = fixture.batch({fixture.reserve_request(2, n, 100 + n)});
    fixture.send_as(0, 3, fixture.pre_prepare(0, 0, n, batch));
    fixture.run_for(3);
    fixture.send_as(1, 3, fixture.prepare(1, 0, n, batch->digest));
    for (const std::uint32_t byzantine_id : {0u, 1u})
      fixture.send_as(byzantine_id, 3, fixture.commit(byzantine_id, 0, n, batch->digest));
    fixture.run_for(5);
  }
  book_until(fixture, 8);
  BOOST_REQUIRE(fixture.host(3).status().executed.value == 24u);
  bool state_arrives = false;
  fixture.rule([&](ReplicaId from, ReplicaId to, const Message& m) {
    if (dynamic_cast<const TransferMessage*>(&m) != nullptr) return to.value != 3 || state_arrives;
    if (to.value == 3) return m.name().contains("checkpoint");
    return from.value != 3 || m.name() == "status";
  });
  BOOST_REQUIRE(fixture.run_until([&] { return fixture.host(3).status().stable_checkpoint.value == 8; }, 10'000));
  book_until(fixture, 24);
  BOOST_REQUIRE(fixture.run_until([&] { return fixture.host(3).status().stable_checkpoint.value == 24; }, 10'000));
  state_arrives = true;
  BOOST_REQUIRE(fixture.run_until([&] { return fixture.host(3).status().executed.value == 8; }, 20'000));
  for (const pbft::Decision& slot : fixture.archive(2)) {
    fixture.send_as(0, 3, std::make_shared<pbft::DecidedSlot>(ReplicaId(0), slot.commits, slot.batch));
    fixture.run_for(2);
  }
  BOOST_REQUIRE(fixture.host(3).status().executed.value >= 16u);
  BOOST_TEST(installed_states(fixture.host(3).store())->begin()->first.value == 8u);  // for the audit
  fixture.clear_rule();
  BOOST_TEST(fixture.converges());
  BOOST_TEST(!fixture.convicted_by_transcript().contains(3));
}

// Nobody lies here. Replica 3 votes up to a checkpoint, and sees it become stable, but hears no commit.
BOOST_AUTO_TEST_CASE(a_store_whose_votes_lie_below_its_stable_checkpoint_is_not_an_old_copy) {
  Fixture fixture(group_of(4));
  fixture.open(64);
  fixture.run_for(50);
  fixture.rule([](ReplicaId from, ReplicaId to, const Message& m) {
    return m.name() == "commit" ? to.value != 3 && from.value != 2 : m.name() != "decided-slot";
  });
  book_until(fixture, 8);
  BOOST_REQUIRE(fixture.run_until([&] { return fixture.host(3).status().stable_checkpoint.value == 8; }, 10'000));
  fixture.run_for(200);
  const audit::Report report = run_audit(fixture);
  BOOST_REQUIRE(report.lagging_stores.size() == 1u);
  BOOST_TEST(report.lagging_stores[0].voted.value == 8u);
  BOOST_TEST(!report.lagging_stores[0].is_old_copy());
}

BOOST_AUTO_TEST_SUITE_END()
