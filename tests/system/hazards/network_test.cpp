// Faults of the network alone (hazards 28 to 30, 39, 40).
#include <boost/test/unit_test.hpp>

#include "replica/replica.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/signed_request.hpp"
#include "tests/system/hazards/fixture.hpp"

using namespace breakwater;
using namespace breakwater::hazards;

BOOST_AUTO_TEST_SUITE(network)

static void split_evenly(Fixture& fixture) {
  fixture.open(1);
  fixture.split({{0, 1}, {2, 3}});
  for (const std::uint32_t id : {0u, 1u})
    fixture.clients().send_request(fixture.reserve_request(1, 1, 101), ReplicaId(id));
  for (const std::uint32_t id : {2u, 3u})
    fixture.clients().send_request(fixture.reserve_request(2, 1, 102), ReplicaId(id));
  fixture.run_for(15'000);
}

BOOST_AUTO_TEST_CASE(hazard_28_even_split) {
  Fixture fixture(group_of(4));
  split_evenly(fixture);
  for (std::uint32_t id = 0; id < 4; ++id) BOOST_TEST(fixture.host(id).status().executed.value == 1u);
  BOOST_TEST(fixture.heals_and_converges());
  BOOST_TEST(fixture.double_sale() == "");
  BOOST_TEST(fixture.accused().empty());
}

BOOST_AUTO_TEST_CASE(hazard_28_bites_when_half_is_a_quorum) {
  Fixture fixture(group_of(4, {}, 2));
  split_evenly(fixture);
  BOOST_TEST(fixture.violation().find("agreement violated") != std::string::npos);
  BOOST_TEST(fixture.double_sale().find("sold 2 times") != std::string::npos);
}

// The replicas in `unreachable` can send, but receive nothing.
static bool serves_with_one_way_links(Fixture& fixture, const Ids& unreachable) {
  fixture.open(64);
  fixture.rule([&](ReplicaId, ReplicaId to, const Message&) { return !unreachable.contains(to.value); });
  for (std::uint32_t i = 0; i < 20; ++i) {
    const RequestPtr request = testing::wait_until_signed(fixture, fixture.reserve(1 + i % 8, 100 + i));
    for (const std::uint32_t id : unreachable) fixture.clients().send_request(request, ReplicaId(id));
    fixture.run_for(1000);
  }
  return fixture.answered(1000);
}

BOOST_AUTO_TEST_CASE(hazard_29_one_way_link) {
  sim::ClusterOptions options = group_of(4);
  options.primary_term_ticks = 10'000;
  Fixture fixture(options);
  BOOST_TEST(serves_with_one_way_links(fixture, {3}));
  for (const std::uint32_t id : {0u, 1u, 2u, 3u}) BOOST_TEST(fixture.host(id).status().view.value == 0u);
  BOOST_TEST(fixture.heals_and_converges());
  // That replica still votes when the group needs it.
  fixture.host(0).crash();
  fixture.reserve(9, 900);
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.host(3).status().role != ReplicaRole::view_changing);
  BOOST_TEST(fixture.heals_and_converges());
  BOOST_TEST(fixture.accused().empty());
}

BOOST_AUTO_TEST_CASE(hazard_29_bites_when_one_more_is_deaf) {
  Fixture fixture(group_of(4));
  BOOST_TEST(!serves_with_one_way_links(fixture, {2, 3}));
  BOOST_TEST(fixture.heals_and_converges());  // only the links were at fault; they left no bad state behind
}

BOOST_AUTO_TEST_CASE(hazard_30_drops_duplicates_reorders_and_hour_old_replays) {
  sim::ClusterOptions options = group_of(4);
  options.drop_percent = 15;
  options.duplicate_percent = 15;
  options.max_delay_ms = 80;
  Fixture fixture(options);
  fixture.open(64);
  for (std::uint32_t i = 0; i < 30; ++i) {
    fixture.reserve(1 + i % 8, 100 + i);
    fixture.run_for(200);
  }
  BOOST_TEST(fixture.answered());
  fixture.network().links().set_loss(0, 0);
  fixture.cut_off(
      static_cast<std::uint32_t>(fixture.highest_view() % 4));  // the primary: some messages grow stale by view
  fixture.reserve(1, 200);
  fixture.run_for(5000);
  BOOST_TEST(fixture.heals_and_converges());
  fixture.run_for(3'600'000);

  const std::vector<MessagePtr> old = fixture.wire();
  const auto rejected = [&] {
    std::uint64_t count = 0;
    for (std::uint32_t id = 0; id < 4; ++id) {
      for (const std::uint64_t n : fixture.host(id).replica().counters().rejected) count += n;
    }
    return count;
  };
  const auto replay = [&] {
    for (const MessagePtr& message : old) {
      for (std::uint32_t to = 0; to < 4; ++to)
        fixture.network().inject(ReplicaId((to + 1) % 4), ReplicaId(to), message);
    }
    fixture.run_for(100);
  };
  const Digest state = fixture.host(0).replica().state_digest();
  replay();  // messages that were lost earlier may be new to their receivers
  const std::uint64_t before = rejected();
  replay();
  BOOST_TEST(rejected() - before == 4 * old.size());  // each arrived, and each was refused
  BOOST_TEST(fixture.rejected_anywhere(RejectReason::stale_view) > 0u);
  BOOST_TEST(fixture.rejected_anywhere(RejectReason::outside_watermarks) > 0u);
  BOOST_TEST(fixture.host(0).replica().state_digest() == state);
  BOOST_TEST(fixture.accused().empty());
  BOOST_TEST(fixture.heals_and_converges());
}

// Replica 0 leads view 0, is cut off with a request of its own, and comes back when the others are in view 1.
static void lead_while_partitioned(Fixture& fixture) {
  fixture.open(1);
  fixture.split({{0}, {1, 2, 3}});
  fixture.clients().send_request(fixture.reserve_request(1, 1, 101), ReplicaId(0));
  for (const std::uint32_t id : {1u, 2u, 3u})
    fixture.clients().send_request(fixture.reserve_request(2, 1, 102), ReplicaId(id));
  fixture.run_for(8000);
}

BOOST_AUTO_TEST_CASE(hazard_39_stale_leader_returns) {
  Fixture fixture(group_of(4));
  lead_while_partitioned(fixture);
  BOOST_TEST(fixture.host(0).status().role == ReplicaRole::primary);
  BOOST_TEST(fixture.host(0).status().executed.value == 1u);
  BOOST_TEST(fixture.host(1).status().view.value == 1u);
  BOOST_TEST(fixture.has_executed(1, ClientId(2), 1));
  fixture.clear_rule();
  for (const auto& proposal : fixture.wire_of<pbft::PrePrepare>()) {
    if (proposal->view() == ViewNumber(0) && proposal->sequence() == SequenceNumber(2))
      fixture.broadcast_as(0, proposal);
  }
  fixture.run_for(10);
  for (const std::uint32_t id : {1u, 2u, 3u}) {
    BOOST_TEST(fixture.host(id).rejected(RejectReason::stale_view) > 0u);  // fenced by its view
  }
  BOOST_TEST(fixture.heals_and_converges());
  BOOST_TEST(fixture.host(0).status().view.value >= 1u);
  BOOST_TEST(fixture.double_sale() == "");
  BOOST_TEST(fixture.accused().empty());
}

BOOST_AUTO_TEST_CASE(hazard_39_bites_when_a_leader_needs_nobody) {
  Fixture fixture(group_of(4, {}, 1));
  lead_while_partitioned(fixture);
  BOOST_TEST(fixture.violation().find("agreement violated") != std::string::npos);
  BOOST_TEST(fixture.double_sale().find("sold 2 times") != std::string::npos);
}

// The minority side: one backup of four, then two of seven with the primary.
BOOST_AUTO_TEST_CASE(hazard_40_minority_side) {
  Fixture fixture(group_of(7));
  fixture.open(4);
  fixture.split({{0, 6}, {1, 2, 3, 4, 5}});
  for (const std::uint32_t id : {0u, 6u})
    fixture.clients().send_request(fixture.reserve_request(1, 1, 101), ReplicaId(id));
  fixture.run_for(10'000);
  for (const std::uint32_t id : {0u, 6u}) {
    BOOST_TEST(fixture.host(id).status().executed.value == 1u);
    BOOST_TEST(!fixture.host(id).status().waiting_for.empty());  // it accepts nothing and reports that it waits
  }
  fixture.reserve(2, 102);
  BOOST_TEST(fixture.answered());  // the majority serves
  BOOST_TEST(!fixture.has_executed(0, ClientId(2), 1));
  BOOST_TEST(fixture.heals_and_converges());
  BOOST_TEST(fixture.double_sale() == "");
}

BOOST_AUTO_TEST_CASE(hazard_40_bites_when_two_of_seven_are_a_quorum) {
  Fixture fixture(group_of(7, {}, 2));
  fixture.open(1);
  fixture.split({{0, 6}, {1, 2, 3, 4, 5}});
  for (const std::uint32_t id : {0u, 6u})
    fixture.clients().send_request(fixture.reserve_request(1, 1, 101), ReplicaId(id));
  for (const std::uint32_t id : {1u, 2u, 3u})
    fixture.clients().send_request(fixture.reserve_request(2, 1, 102), ReplicaId(id));
  fixture.run_for(10'000);
  BOOST_TEST(fixture.violation().find("agreement violated") != std::string::npos);
  BOOST_TEST(fixture.double_sale().find("sold 2 times") != std::string::npos);
}

BOOST_AUTO_TEST_SUITE_END()
