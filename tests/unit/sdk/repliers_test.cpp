// Which replicas a client lets answer unasked.
#include "sdk/client/repliers.hpp"

#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

namespace breakwater::repliers_test {
namespace {

const ReplicaId kPrimary{0};

struct Fixture {
  explicit Fixture(std::uint32_t n = 4) : quorums(Quorums::byzantine(n)), repliers(quorums) {}

  // Reports outcomes from all replicas except `silent` until the choice changes. False if it never changes.
  bool until_chosen(const std::set<std::uint32_t>& silent = {}, std::uint32_t limit = 10'000) {
    for (std::uint32_t i = 0; i < limit; ++i) {
      for (std::uint32_t id = 0; id < quorums.n; ++id) {
        if (!silent.contains(id)) repliers.heard(ReplicaId(id));
      }
      if (repliers.agreed(kPrimary)) return true;
    }
    return false;
  }
  std::string wanted() const {
    std::string out;
    for (std::uint32_t id = 0; id < quorums.n; ++id) {
      if (repliers.is_wanted(ReplicaId(id))) out += std::to_string(id) + " ";
    }
    return out;
  }

  Quorums quorums;
  ReplierSelector repliers;
};

BOOST_AUTO_TEST_SUITE(repliers)

BOOST_AUTO_TEST_CASE(all_answer_until_a_trial_is_over) {
  Fixture f;
  BOOST_TEST(!f.until_chosen({}, ReplierSelector::kFirstTrial - 1));
  BOOST_TEST(f.wanted() == "0 1 2 3 ");
  BOOST_TEST(f.until_chosen({}, 1));
  BOOST_TEST(f.repliers.has_choice());
}

// The chosen replicas and the presumed leader, which gets the request directly, together form a weak quorum.
BOOST_DATA_TEST_CASE(one_less_than_a_weak_quorum_is_chosen, boost::unit_test::data::make({4u, 5u, 7u, 10u}), n) {
  Fixture f(n);
  BOOST_REQUIRE(f.until_chosen());
  std::size_t wanted = 0;
  for (std::uint32_t id = 0; id < n; ++id) wanted += f.repliers.is_wanted(ReplicaId(id));
  BOOST_TEST(wanted + 1 == f.quorums.weak);
  BOOST_TEST(!f.repliers.is_wanted(kPrimary));
}

// This way, clients that are answered together ask again together.
BOOST_AUTO_TEST_CASE(the_choice_begins_behind_the_presumed_leader) {
  Fixture f(7);
  BOOST_REQUIRE(f.until_chosen());
  BOOST_TEST(f.wanted() == "1 2 ");
}

BOOST_AUTO_TEST_CASE(a_replica_that_is_silent_or_suspected_is_not_chosen) {
  Fixture f;
  f.repliers.suspect(ReplicaId(1));
  BOOST_REQUIRE(f.until_chosen({2}));
  BOOST_TEST(f.wanted() == "3 ");
}

BOOST_AUTO_TEST_CASE(without_enough_of_them_all_go_on_answering) {
  Fixture f;
  BOOST_TEST(!f.until_chosen({1, 2, 3}));
  BOOST_TEST(f.wanted() == "0 1 2 3 ");
  BOOST_TEST(f.until_chosen());  // they are back
}

BOOST_AUTO_TEST_CASE(a_suspicion_is_forgotten_when_there_is_nobody_else) {
  Fixture f;
  for (const std::uint32_t id : {1u, 2u, 3u}) f.repliers.suspect(ReplicaId(id));
  BOOST_TEST(!f.until_chosen({}, ReplierSelector::kFirstTrial));
  BOOST_TEST(f.until_chosen({}, 2 * ReplierSelector::kFirstTrial));
}

BOOST_AUTO_TEST_CASE(a_bad_choice_makes_the_next_trial_longer) {
  Fixture f;
  BOOST_REQUIRE(f.until_chosen());
  f.repliers.want_all();
  BOOST_TEST(f.wanted() == "0 1 2 3 ");
  BOOST_TEST(!f.until_chosen({}, 2 * ReplierSelector::kFirstTrial - 1));
  BOOST_TEST(f.until_chosen({}, 1));
  for (int i = 0; i < 20; ++i) {
    f.repliers.want_all();
    BOOST_REQUIRE(f.until_chosen({}, ReplierSelector::kLongestTrial));
  }
}

BOOST_AUTO_TEST_CASE(another_presumed_leader_ends_the_choice) {
  Fixture f;
  BOOST_REQUIRE(f.until_chosen());
  BOOST_TEST(f.repliers.agreed(ReplicaId(1)));
  BOOST_TEST(f.wanted() == "0 1 2 3 ");
}

BOOST_AUTO_TEST_CASE(a_replica_is_rated_by_the_time_that_it_costs) {
  using std::chrono::milliseconds;
  // The client sends requests in bursts. Each first answer takes 4 ms. The last outcome of every `nth` burst comes
  // `delay` after that.
  const auto is_dropped = [](int burst, int nth, int delay) {
    Fixture f;
    BOOST_REQUIRE(f.until_chosen());
    ReplierSelector::Clock::time_point now;
    for (int i = 0; i < 1000 && f.repliers.has_choice(); ++i) {
      const auto sent = now, first = sent + milliseconds(4);
      for (int k = 1; k < burst; ++k) f.repliers.completed(ReplicaId(1), {sent, first, first});
      now = first + milliseconds(i % nth == 0 ? delay : 0);
      f.repliers.completed(ReplicaId(1), {sent, first, now});
    }
    return !f.repliers.has_choice() && f.until_chosen() && f.wanted() == "2 ";
  };
  BOOST_TEST(is_dropped(1, 2, 45));
  BOOST_TEST(is_dropped(1, 1, 4));
  BOOST_TEST(is_dropped(64, 1, 4));
  BOOST_TEST(!is_dropped(1, 1, 3));
  BOOST_TEST(!is_dropped(64, 100, 45));
}

BOOST_AUTO_TEST_CASE(a_timely_answer_does_not_hide_the_late_ones_behind_it) {
  using std::chrono::milliseconds;
  Fixture f;
  BOOST_REQUIRE(f.until_chosen());
  ReplierSelector::Clock::time_point now;
  for (int i = 0; i < 20 && f.repliers.has_choice(); ++i) {
    const auto sent = std::exchange(now, now + milliseconds(40));
    f.repliers.completed(ReplicaId(1), {now - milliseconds(7), now - milliseconds(3), now});
    f.repliers.completed(ReplicaId(1), {sent, sent + milliseconds(4), now});
  }
  BOOST_TEST(!f.repliers.has_choice());
}

BOOST_AUTO_TEST_CASE(where_one_answer_is_enough_nobody_is_told_anything) {
  ReplierSelector repliers(Quorums::crash(3));
  for (std::uint32_t i = 0; i < 10'000; ++i) {
    repliers.heard(ReplicaId(1));
    BOOST_REQUIRE(!repliers.agreed(ReplicaId(1)));
  }
  BOOST_TEST(repliers.is_wanted(ReplicaId(2)));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::repliers_test
