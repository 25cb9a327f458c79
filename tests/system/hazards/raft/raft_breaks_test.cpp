// How Raft breaks when one member lies: each property of the table in docs/contribute/hazards.md is violated. What each
// search needs is stated next to it. Every search stops at the first violating seed.
#include <boost/test/unit_test.hpp>

#include "crypto/batch.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/signed_request.hpp"
#include "tests/system/hazards/raft_fixture.hpp"

using namespace breakwater;
using namespace breakwater::hazards;
using scenario::Profile;

BOOST_AUTO_TEST_SUITE(raft_breaks)

BOOST_AUTO_TEST_CASE(hazard_01_raft_two_entries_for_one_index) {
  BOOST_TEST(first_seed_that_violates("log-matching", {{0, "equivocate"}}) > 0u);
}

BOOST_AUTO_TEST_CASE(hazard_01_raft_sells_a_suite_twice) {
  RaftFixture fixture({{0, "equivocate"}});
  fixture.open();
  fixture.reserve(1, 8841);
  fixture.reserve(2, 8849);
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.world.run_until([&] { return fixture.buyers_of("S12").size() == 2; }, 10'000));
  BOOST_TEST(fixture.oracles.violated_properties().contains("log-matching"));
  BOOST_TEST(fixture.oracles.violated_properties().contains("agreement"));
}

// Appends that fit no log are refused with a reason, but their sender stays leader. So no client is served.
BOOST_AUTO_TEST_CASE(hazard_02_raft_entries_beyond_every_log) {
  RaftFixture fixture({{0, "silent:from=3"}});
  fixture.open();
  const ViewNumber term = fixture.world.host(0).status().view;
  const raft::Entry entry{term, nullptr};
  const auto far = std::make_shared<raft::AppendEntries>(ReplicaId(0), term, SequenceNumber(UINT64_MAX - 1), term,
                                                         SequenceNumber(UINT64_MAX), std::uint64_t{1}, AgreedTime(0),
                                                         std::vector<raft::Entry>{entry});
  fixture.reserve(1, 101);
  for (int i = 0; i < 300; ++i) {
    fixture.broadcast_as(0, far);
    fixture.world.run_for(100);
  }
  BOOST_TEST(!fixture.world.all_answered());
  BOOST_TEST(fixture.world.host(1).rejected(RejectReason::log_mismatch) > 100u);
  BOOST_TEST(fixture.answered());  // once the liar stops, the others elect a new leader
  BOOST_TEST(fixture.oracles.violated_properties().empty());
}

BOOST_AUTO_TEST_CASE(hazard_05_raft_censored_client_starves) {
  BOOST_TEST(first_seed_that_violates("liveness", {{0, "censor:client=1"}}) > 0u);
}

BOOST_AUTO_TEST_CASE(hazard_06_raft_executes_what_nobody_asked_for) {
  BOOST_TEST(first_seed_that_violates("validity", {{0, "forge"}}) > 0u);
}

// A leader with a bad clock steps down, but a leader that lies about the time is believed. So a one-second hold still
// blocks a booking ten seconds later. The test plays the lying leader.
BOOST_AUTO_TEST_CASE(hazard_08_raft_believes_a_backdated_time) {
  const auto is_sold = [](std::int64_t after_the_hold_us) {
    RaftFixture fixture({{0, "silent:from=4"}});
    fixture.open();
    fixture.world.clients().submit(1, booking::Hold{{{"V"}, "S12", std::nullopt}, "101", 1, {}});
    BOOST_TEST_REQUIRE(fixture.answered());
    const AgreedTime now(sim::kEpochUs + fixture.world.now_ms() * 1000);
    const std::size_t call = fixture.reserve(2, 102);
    const BatchPtr batch = make_batch(AgreedTime(now.value + static_cast<std::uint64_t>(after_the_hold_us)),
                                      {testing::wait_until_signed(fixture.world, call)});
    const ViewNumber term = fixture.world.host(0).status().view;
    fixture.broadcast_as(
        0, std::make_shared<raft::AppendEntries>(ReplicaId(0), term, SequenceNumber(3), term, SequenceNumber(4),
                                                 std::uint64_t{1}, now, std::vector<raft::Entry>{{term, batch}}));
    BOOST_TEST_REQUIRE(fixture.answered());
    return fixture.world.clients().submission(call).result->accepted;
  };
  BOOST_TEST(is_sold(10'000'000));
  BOOST_TEST(!is_sold(-3'600'000'000));
}

BOOST_AUTO_TEST_CASE(hazard_10_raft_two_votes_elect_two_leaders) {
  BOOST_TEST(first_seed_that_violates("election-safety", {{1, "double-vote"}}, scenario::Profile::brutal) > 0u);
}

BOOST_AUTO_TEST_CASE(hazard_11_raft_elects_who_lacks_committed_entries) {
  RaftFixture fixture({{0, "bad-view-change"}});
  const auto asks_for_votes = [](const Message& m) { return dynamic_cast<const raft::RequestVote*>(&m) != nullptr; };
  fixture.world.network().filter(
      [&](ReplicaId from, ReplicaId, const Message& m) { return from.value != 0 || !asks_for_votes(m); });
  fixture.open();
  const std::uint32_t leader = fixture.world.host(1).status().role == ReplicaRole::leader ? 1 : 2;
  const SequenceNumber opened = fixture.world.host(leader).status().executed;
  BOOST_REQUIRE(fixture.world.run_until([&] { return fixture.world.host(0).status().executed == opened; }, 30'000));
  // The liar misses the booking. The other follower gets it, but does not learn that it is committed.
  fixture.world.network().filter([&](ReplicaId from, ReplicaId to, const Message& m) {
    const auto* append = dynamic_cast<const raft::AppendEntries*>(&m);
    return from.value != 0 && to.value != 0 && (append == nullptr || append->leader_commit <= opened);
  });
  fixture.reserve(1, 101);
  BOOST_REQUIRE(fixture.answered());
  fixture.world.host(leader).crash();
  fixture.world.network().filter(
      [&](ReplicaId from, ReplicaId, const Message& m) { return from.value == 0 || !asks_for_votes(m); });
  const auto is_lost = [&] { return fixture.oracles.violated_properties().contains("leader-completeness"); };
  BOOST_TEST(fixture.world.run_until(is_lost, 30'000));
}

BOOST_AUTO_TEST_CASE(hazard_12_raft_follows_every_claim_of_a_term) {
  BOOST_TEST(first_seed_that_violates("liveness", {{2, "view-flood"}}) > 0u);
}

BOOST_AUTO_TEST_CASE(hazard_13_raft_follows_a_leader_that_nobody_elected) {
  BOOST_TEST(first_seed_that_violates("election-safety", {{0, "bad-new-view"}}) > 0u);
}

BOOST_AUTO_TEST_CASE(hazard_13_raft_gives_up_committed_entries_to_it) {
  BOOST_TEST(first_seed_that_violates("leader-completeness", {{2, "bad-new-view"}}, scenario::Profile::brutal) > 0u);
}

BOOST_AUTO_TEST_CASE(hazard_18_raft_twins_vote_twice) {
  BOOST_TEST(first_seed_that_violates("election-safety", {}, scenario::Profile::twins) > 0u);
}

// The client believes the one replica that answers, although the reported result was never executed.
BOOST_AUTO_TEST_CASE(hazard_36_raft_clients_believe_a_liar) {
  BOOST_TEST(first_seed_that_violates("linearizability", {{0, "lie-to-clients"}}) > 0u);
}

BOOST_AUTO_TEST_SUITE_END()
