// What Raft survives (the Raft column of the table in docs/contribute/hazards.md): crashes, silence, clocks and
// networks.
#include <algorithm>
#include <boost/test/unit_test.hpp>

#include "crypto/batch.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/filters.hpp"
#include "tests/support/signed_request.hpp"
#include "tests/system/hazards/raft_fixture.hpp"

using namespace breakwater;
using namespace breakwater::hazards;

BOOST_AUTO_TEST_SUITE(raft_holds)

// Each liar becomes leader and then falls silent, which looks like a crash.
BOOST_AUTO_TEST_CASE(hazard_03_raft_silent_leaders_are_replaced) {
  RaftFixture fixture({{0, "silent:from=4"}, {1, "silent:from=8"}}, 5);
  fixture.open();
  for (std::uint32_t i = 1; i <= 10; ++i) {
    fixture.reserve(i, 100 + i);
    BOOST_TEST(fixture.answered());
  }
  BOOST_TEST(fixture.world.host(2).status().view.value >= 2u);
  BOOST_TEST(fixture.oracles.violated_properties().empty());
}

// The test plays the lying leader and appends an executed request again. The request still executes only once.
BOOST_AUTO_TEST_CASE(hazard_07_raft_replayed_request_executes_once) {
  RaftFixture fixture({{0, "silent:from=4"}});
  fixture.open();
  const std::size_t call = fixture.reserve(1, 101);
  BOOST_TEST(fixture.answered());
  const RequestPtr again = fixture.world.clients().submission(call).request;
  const ViewNumber term = fixture.world.host(0).status().view;
  const BatchPtr batch = make_batch(AgreedTime(sim::kEpochUs + fixture.world.now_ms() * 1000), {again});
  fixture.broadcast_as(
      0, std::make_shared<raft::AppendEntries>(ReplicaId(0), term, SequenceNumber(3), term, SequenceNumber(4),
                                               std::uint64_t{1}, batch->time, std::vector<raft::Entry>{{term, batch}}));
  fixture.reserve(2, 102, "S11");
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.world.run_until([&] { return fixture.archive(1).size() >= 5; }, 10'000));
  const auto slots = fixture.archive(1);
  const auto holds_it = [&](const raft::ArchivedEntry& slot) {
    return slot.entry.batch != nullptr && slot.entry.batch->requests.front()->digest == again->digest;
  };
  BOOST_TEST(std::ranges::count_if(slots, holds_it) == 2);
  BOOST_TEST(fixture.oracles.violated_properties().empty());
}

// Two of five replicas cannot elect a leader, however often one of them votes.
BOOST_AUTO_TEST_CASE(hazard_14_raft_repeated_vote_counts_once) {
  RaftFixture fixture({{1, "silent"}}, 5);
  fixture.open();
  testing::keep_within(fixture.world, {{0, 1}, {2, 3, 4}});
  fixture.world.run_for(3'000);
  bool ever_led = false;
  for (int i = 0; i < 200; ++i) {
    const ViewNumber term = fixture.world.host(0).status().view;
    for (const bool pre_vote : {true, false}) {
      for (int times = 0; times < 3; ++times) {
        fixture.world.network().inject(
            ReplicaId(1), ReplicaId(0),
            std::make_shared<raft::RequestVoteResult>(ReplicaId(1), pre_vote ? term.next() : term, pre_vote, true,
                                                      AgreedTime(sim::kEpochUs + fixture.world.now_ms() * 1000)));
      }
    }
    fixture.world.run_for(50);
    ever_led = ever_led || fixture.world.host(0).status().role == ReplicaRole::leader;
  }
  BOOST_TEST(!ever_led);
  fixture.world.network().heal();
  fixture.reserve(1, 101);
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.oracles.violated_properties().empty());
}

BOOST_AUTO_TEST_CASE(hazard_21_raft_killed_between_persist_and_send) {
  expect_worlds_hold({fault::Crash{}, fault::CrashAtSend{}, fault::CrashAtCommit{}}, 3);
}

BOOST_AUTO_TEST_CASE(hazard_22_raft_power_loss) { expect_worlds_hold({fault::KillAll{}, fault::CrashAtCommit{}}, 3); }

BOOST_AUTO_TEST_CASE(hazard_23_raft_failed_commit_stops_the_replica) {
  expect_worlds_hold({fault::CommitError{}, fault::SyncError{}}, 3);
}

BOOST_AUTO_TEST_CASE(hazard_25_raft_full_disk_pauses_the_replica) { expect_worlds_hold({fault::DiskFull{}}, 3); }

BOOST_AUTO_TEST_CASE(hazard_28_raft_even_split) {
  RaftFixture fixture({}, 4);
  fixture.open();
  testing::keep_within(fixture.world, {{0, 1}, {2, 3}});
  fixture.world.run_for(1'500);  // the leader notices
  fixture.reserve(1, 101);
  BOOST_TEST(!fixture.answered(10'000));
  fixture.world.network().heal();
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.oracles.violated_properties().empty());
}

BOOST_AUTO_TEST_CASE(hazard_29_raft_one_way_links) { expect_worlds_hold({fault::CutLink{}}, 3); }

BOOST_AUTO_TEST_CASE(hazard_30_raft_drops_duplicates_reorders_replays) {
  expect_worlds_hold({fault::Replay{}, fault::Clog{}, fault::Swizzle{}}, 3, true);
}

BOOST_AUTO_TEST_CASE(hazard_32_raft_skewed_clocks) {
  expect_worlds_hold({fault::SkewClock{}, fault::FreezeClock{}}, 3);
}

BOOST_AUTO_TEST_CASE(hazard_35_raft_request_numbers_far_ahead) { expect_worlds_hold({fault::LyingClient{}}, 3); }

BOOST_AUTO_TEST_CASE(hazard_38_raft_last_suite_raced) {
  RaftFixture fixture;
  fixture.open();
  std::map<std::uint32_t, std::size_t> calls;
  for (std::uint32_t client = 1; client <= 8; ++client) calls[client] = fixture.reserve(client, 100 + client);
  for (const auto& [client, call] : calls) {
    fixture.world.clients().send_request(testing::wait_until_signed(fixture.world, call), ReplicaId(client % 3));
  }
  BOOST_TEST(fixture.answered());
  int sold = 0;
  for (std::size_t call = 1; call < fixture.world.clients().submissions(); ++call)
    sold += fixture.world.clients().submission(call).result->accepted;
  BOOST_TEST(sold == 1);
  BOOST_TEST(fixture.world.run_until([&] { return fixture.buyers_of("S12").size() == 1; }, 10'000));
  BOOST_TEST(fixture.oracles.violated_properties().empty());
}

BOOST_AUTO_TEST_CASE(hazard_39_raft_stale_leader_returns) { expect_worlds_hold({fault::Isolate{}}, 3); }

BOOST_AUTO_TEST_CASE(hazard_40_raft_minority_side) { expect_worlds_hold({fault::Split{}}, 5); }

// A follower erases executed entries at a checkpoint. A rollback just afterwards must not make that look like a loss.
BOOST_AUTO_TEST_CASE(a_rollback_at_any_moment_around_a_checkpoint_raises_no_false_alarm) {
  int rollbacks = 0;
  for (std::uint64_t ms = 1000; ms < 1200; ms += 2) {
    RaftFixture fixture;
    fixture.open();
    const std::uint32_t follower = fixture.world.host(2).status().role == ReplicaRole::follower ? 2 : 1;
    fault::inject(fixture.world, fault::RollBack{ReplicaId(follower), ms});
    for (std::uint32_t i = 1; i <= 50; ++i) {
      fixture.reserve(1, 100 + i);
      fixture.world.run_for(25);
    }
    if (const auto& violation = fixture.oracles.violation())
      BOOST_ERROR("rolled back after " << ms << " ms: " << violation->property << ": " << violation->detail);
    rollbacks += fixture.world.faults().counts().contains("rollback") ? 1 : 0;
  }
  BOOST_TEST(rollbacks > 0);
}

// The entries that the rollback removed are never erased, because a snapshot skips them.
BOOST_AUTO_TEST_CASE(a_follower_that_gets_a_snapshot_after_a_rollback_leads_without_a_false_alarm) {
  RaftFixture fixture;
  sim::Cluster& world = fixture.world;
  const auto sell = [&](std::uint64_t slots) {
    for (std::uint64_t i = 0; i < slots; ++i) {
      fixture.reserve(1, world.clients().submissions());
      BOOST_REQUIRE(fixture.answered());
    }
  };
  const auto restart_leader = [&] {
    for (const std::uint32_t id : fixture.correct()) {
      if (world.host(id).status().role != ReplicaRole::leader) continue;
      world.host(id).crash();
      world.host(id).restart();
    }
    sell(1);
  };
  fixture.open();
  const std::uint32_t follower = world.host(2).status().role == ReplicaRole::follower ? 2 : 1;
  const std::uint64_t start_ms = world.now_ms();
  fault::inject(world, fault::RollBack{ReplicaId(follower), 2000});
  sell(20);
  world.run_for(start_ms + 1900 - world.now_ms());
  testing::keep_from(world, follower);
  BOOST_REQUIRE(world.run_until([&] { return world.faults().counts().contains("rollback"); }, 200));
  restart_leader();  // it would notice the rollback
  sell(world.options().snapshot_lag);
  world.network().heal();
  world.run_for(2000);
  for (int i = 0; i < 20 && world.host(follower).status().role != ReplicaRole::leader; ++i) restart_leader();
  BOOST_REQUIRE(world.host(follower).status().role == ReplicaRole::leader);
  BOOST_TEST(fixture.oracles.violated_properties().empty());
}

BOOST_AUTO_TEST_SUITE_END()
