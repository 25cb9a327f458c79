// The comparison of clocks, without an engine.
#include <boost/test/unit_test.hpp>

#include "raft/clocks.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::raft::raft_clocks_test {
namespace {

constexpr ReplicaId kOther{1};
constexpr std::uint64_t kStartUs = 1'700'000'000'000'000, kSecondUs = 1'000'000;

AgreedTime at_second(std::uint64_t second) { return AgreedTime(kStartUs + second * kSecondUs); }

// One of three replicas, at second 100. The allowed skew is five seconds.
struct Fixture {
  Fixture() { clocks.set_now(at_second(100)); }
  WallClocks clocks{Config{}};
};

BOOST_FIXTURE_TEST_SUITE(raft_clocks, Fixture)

BOOST_AUTO_TEST_CASE(a_clock_agrees_if_it_is_known_and_within_the_skew) {
  clocks.note_reading(kOther, AgreedTime(0));
  BOOST_TEST(clocks.others_known() == 0u);
  BOOST_TEST(!clocks.agrees_with_majority());

  for (const auto& [second, agrees] :
       std::map<std::uint64_t, bool>{{94, false}, {95, true}, {105, true}, {106, false}}) {
    clocks.note_reading(kOther, at_second(second));
    BOOST_TEST(clocks.agrees_with(kOther) == agrees, "at second " << second);
    BOOST_TEST(clocks.agrees_with_majority() == agrees, "at second " << second);
  }
}

BOOST_AUTO_TEST_CASE(a_jump_of_the_own_clock_shows_at_once) {
  clocks.note_reading(kOther, at_second(100));
  BOOST_TEST(clocks.skew_warning() == "");

  clocks.set_now(at_second(160));
  BOOST_TEST(clocks.skew_warning() ==
             "clocks that agree: this one is 60 s ahead of that of replica 1; fix the wrong clock");

  clocks.set_now(at_second(100));
  BOOST_TEST(clocks.agrees_with(kOther));
}

BOOST_AUTO_TEST_CASE(an_answer_may_have_been_read_at_any_time_since_its_round_began) {
  clocks.note_round(1);
  for (std::uint64_t second = 101; second <= 120; ++second) clocks.set_now(at_second(second));

  for (const auto& [second, agrees] :
       std::map<std::uint64_t, bool>{{94, false}, {100, true}, {120, true}, {126, false}}) {
    clocks.note_answer(kOther, 1, at_second(second));
    BOOST_TEST(clocks.agrees_with(kOther) == agrees, "at second " << second);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::raft::raft_clocks_test
