#include "core/admission/cooldown.hpp"

#include <boost/test/unit_test.hpp>

namespace recess_test {

using namespace breakwater;

namespace {

constexpr Recess::Content kBoth{.large = true, .others = true}, kLarge{.large = true, .others = false},
    kOthers{.large = false, .others = true};
constexpr std::uint64_t kListing = 50 * kLeastRequestWork;

BOOST_AUTO_TEST_SUITE(recess)

BOOST_AUTO_TEST_CASE(others_have_as_much_time_as_the_large_ones_took) {
  Recess recess;
  recess.proposed(SequenceNumber(7), 100, kBoth);
  BOOST_TEST(recess.lasts(100));  // only one slot with large requests at a time
  recess.executed(SequenceNumber(6), 100, 0);
  recess.proposed(SequenceNumber(8), 102, kOthers);
  recess.executed(SequenceNumber(7), 104, 0);
  BOOST_TEST(recess.lasts(108));
  BOOST_TEST(!recess.lasts(109));
}

// A recess also lasts as long as long commands took, which is not known in advance. A slot's time excludes earlier
// slots.
BOOST_AUTO_TEST_CASE(long_commands_take_time_as_well) {
  Recess recess;
  for (const std::uint64_t slot : {1, 2, 3}) recess.proposed(SequenceNumber(slot), 100, kOthers);
  recess.executed(SequenceNumber(1), 103, 0);
  BOOST_TEST(!recess.lasts(103));
  recess.executed(SequenceNumber(2), 108, kListing);
  BOOST_TEST(recess.lasts(113));
  recess.executed(SequenceNumber(3), 110, kListing);  // part of the earlier recess is still left
  BOOST_TEST(recess.lasts(115));
  BOOST_TEST(!recess.lasts(116));
}

// A quick machine executes several lists in a tick. Each is half a tick's work, with its answer.
BOOST_AUTO_TEST_CASE(work_of_less_than_a_tick_adds_up) {
  Recess recess;
  std::uint64_t slot = 0, rested = 0;
  for (std::uint64_t tick = 0; tick < 100; ++tick) {
    if (recess.lasts(tick)) {
      ++rested;
      continue;
    }
    for (int i = 0; i < 2; ++i) {
      recess.proposed(SequenceNumber(++slot), tick, kOthers);
      recess.executed(SequenceNumber(slot), tick, kListing);
    }
  }
  BOOST_TEST((rested >= 45 && rested <= 55), rested);
}

BOOST_AUTO_TEST_CASE(nobody_rests_for_nobody) {
  Recess recess;
  recess.proposed(SequenceNumber(1), 0, kOthers);
  BOOST_TEST(!recess.lasts(0));
  for (std::uint64_t tick = 19; tick < 30; ++tick) {
    recess.proposed(SequenceNumber(tick), tick, kLarge);
    BOOST_TEST(recess.lasts(tick) == (tick < 20));
    recess.executed(SequenceNumber(tick), tick, 0);
  }
}

// A delayed slot does not extend the recess beyond its bound.
BOOST_AUTO_TEST_CASE(it_is_bounded) {
  Recess recess;
  recess.proposed(SequenceNumber(1), 0, kLarge);
  recess.executed(SequenceNumber(1), 90, 0);
  recess.proposed(SequenceNumber(2), 110, kOthers);
  BOOST_TEST(recess.lasts(110));
  BOOST_TEST(!recess.lasts(111));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace

}  // namespace recess_test
