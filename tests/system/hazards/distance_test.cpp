// A group whose replicas and clients are far from each other.
#include <boost/test/unit_test.hpp>

#include "core/engine/round_trip_estimator.hpp"
#include "tests/support/assertions.hpp"
#include "tests/system/hazards/fixture.hpp"

using namespace breakwater;
using namespace breakwater::hazards;

BOOST_AUTO_TEST_SUITE(distance)

static sim::ClusterOptions far_group(std::uint64_t round_trip_ms, std::map<std::uint32_t, std::string> byzantine = {}) {
  sim::ClusterOptions options = group_of(4, std::move(byzantine));
  options.min_delay_ms = options.max_delay_ms = round_trip_ms / 2;
  options.checkpoint_interval = 128;
  options.log_window = 512;
  options.checks_all_invariants = false;
  return options;
}

// Sends a request every `between_ms`, for `ms`. Returns the longest wait.
static std::uint64_t book_steadily(Fixture& fixture, std::uint64_t ms, std::uint64_t between_ms = 7) {
  std::uint64_t longest = 0;
  for (std::uint32_t i = 0; i < ms / between_ms; ++i) {
    fixture.clients().submit(1 + i % sim::kDesks, booking::Cancel{"1"});
    fixture.run_for(between_ms);
    longest = std::max(longest, fixture.clients().longest_wait_ms());
  }
  return longest;
}

BOOST_AUTO_TEST_CASE(no_request_waits_for_the_slots_before_it) {
  for (const std::uint64_t round_trip : {40u, 100u, 200u}) {
    Fixture fixture(far_group(round_trip));
    fixture.open();
    book_steadily(fixture, 1000);  // each client asks for its first request number, and the replicas measure distances
    BOOST_REQUIRE(fixture.answered());
    BOOST_TEST(book_steadily(fixture, 3000) <= 5 * round_trip / 2 + 15);
    BOOST_TEST(fixture.highest_view() == 0u);
  }
}

BOOST_AUTO_TEST_CASE(a_correct_primary_stays_at_200_ms_with_one_percent_lost) {
  sim::ClusterOptions options = far_group(200);
  options.drop_percent = 1;
  options.primary_term_ticks = 10'000;
  Fixture fixture(options);
  fixture.open();
  book_steadily(fixture, 20'000, 20);
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.highest_view() == 0u);
}

// Replicas 2 and 3 get each other's votes at once.
BOOST_AUTO_TEST_CASE(a_correct_primary_stays_when_two_backups_share_a_site) {
  Fixture fixture(far_group(200));
  fixture.open();
  std::vector<std::pair<ReplicaId, MessagePtr>> near;
  fixture.network().filter([&](ReplicaId from, ReplicaId to, const Message& message) {
    if (from.value + to.value != 5) return true;
    if (const auto* m = dynamic_cast<const pbft::Prepare*>(&message))
      near.emplace_back(to, std::make_shared<pbft::Prepare>(*m));
    if (const auto* m = dynamic_cast<const pbft::Commit*>(&message))
      near.emplace_back(to, std::make_shared<pbft::Commit>(*m));
    return true;
  });
  for (std::uint32_t i = 0; i < 1200; ++i) {
    if (i % 4 == 0) fixture.clients().submit(1 + i / 4 % sim::kDesks, booking::Cancel{"1"});
    fixture.run_for(5);
    for (const auto& [to, vote] : std::exchange(near, {})) fixture.network().inject(ReplicaId(5 - to.value), to, vote);
  }
  BOOST_TEST(fixture.highest_view() == 0u);
}

BOOST_AUTO_TEST_CASE(a_primary_that_delays_a_full_pipeline_is_replaced) {
  sim::ClusterOptions options = far_group(200, {{0, "slow:delay_ms=900,from=2"}});
  options.primary_term_ticks = 600;
  Fixture fixture(options);
  fixture.open();
  book_steadily(fixture, 6000, 20);
  BOOST_TEST(fixture.highest_view() >= 1u);
}

BOOST_AUTO_TEST_CASE(a_liar_chooses_no_round_trip) {
  const Quorums quorums = Quorums::byzantine(4);
  for (const std::uint64_t claimed : {0u, 900'000u}) {
    RoundTripEstimator trips;
    trips.returned(ReplicaId(1), 1'000'000 - claimed, 1'000'000);
    BOOST_TEST(trips.to_quorum(quorums, 3, 1'000'000) == 0u);
    trips.returned(ReplicaId(2), 960'000, 1'000'000);
    trips.returned(ReplicaId(3), 950'000, 1'000'000);
    BOOST_TEST(trips.to_quorum(quorums, 3, 1'000'000) == (claimed == 0 ? 40'000u : 50'000u));
  }
}

BOOST_AUTO_TEST_CASE(the_round_trip_follows_a_link_within_two_seconds) {
  const Quorums quorums = Quorums::crash(3);
  RoundTripEstimator trips;
  std::uint64_t now = 1'000'000;
  for (const std::uint64_t took : {100u, 200'000u, 40'000u}) {
    for (int echo = 0; echo < 15; ++echo, now += 120'000) trips.returned(ReplicaId(1), now - took, now);
    BOOST_TEST(trips.to_quorum(quorums, 2, now) == took);
  }
}

BOOST_AUTO_TEST_CASE(the_round_trip_grows_within_a_second_when_the_near_peer_falls_silent) {
  RoundTripEstimator trips;
  trips.returned(ReplicaId(1), 999'900, 1'000'000);
  trips.returned(ReplicaId(2), 1'600'000, 1'800'000);
  BOOST_TEST(trips.to_quorum(Quorums::crash(3), 2, 1'900'000) == 200'000u);
}

BOOST_AUTO_TEST_SUITE_END()
