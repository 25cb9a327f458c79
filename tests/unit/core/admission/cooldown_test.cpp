#include "core/admission/cooldown.hpp"

#include <boost/test/unit_test.hpp>

namespace cooldown_test {

using namespace breakwater;

namespace {

constexpr Cooldown::Content kBoth{.large = true, .others = true}, kLarge{.large = true, .others = false},
    kOthers{.large = false, .others = true};
constexpr std::uint64_t kListing = 50 * kMinRequestWork;

BOOST_AUTO_TEST_SUITE(cooldown)

BOOST_AUTO_TEST_CASE(others_have_as_much_time_as_the_large_ones_took) {
  Cooldown cooldown;
  cooldown.proposed(SequenceNumber(7), 100, kBoth);
  BOOST_TEST(cooldown.lasts(100));  // only one slot with large requests at a time
  cooldown.executed(SequenceNumber(6), 100, 0);
  cooldown.proposed(SequenceNumber(8), 102, kOthers);
  cooldown.executed(SequenceNumber(7), 104, 0);
  BOOST_TEST(cooldown.lasts(108));
  BOOST_TEST(!cooldown.lasts(109));
}

// A cooldown also lasts as long as long commands took, which is not known in advance. A slot's time excludes earlier
// slots.
BOOST_AUTO_TEST_CASE(long_commands_take_time_as_well) {
  Cooldown cooldown;
  for (const std::uint64_t slot : {1, 2, 3}) cooldown.proposed(SequenceNumber(slot), 100, kOthers);
  cooldown.executed(SequenceNumber(1), 103, 0);
  BOOST_TEST(!cooldown.lasts(103));
  cooldown.executed(SequenceNumber(2), 108, kListing);
  BOOST_TEST(cooldown.lasts(113));
  cooldown.executed(SequenceNumber(3), 110, kListing);  // part of the earlier cooldown is still left
  BOOST_TEST(cooldown.lasts(115));
  BOOST_TEST(!cooldown.lasts(116));
}

// A quick machine executes several lists in a tick. Each is half a tick's work, with its answer.
BOOST_AUTO_TEST_CASE(work_of_less_than_a_tick_adds_up) {
  Cooldown cooldown;
  std::uint64_t slot = 0, rested = 0;
  for (std::uint64_t tick = 0; tick < 100; ++tick) {
    if (cooldown.lasts(tick)) {
      ++rested;
      continue;
    }
    for (int i = 0; i < 2; ++i) {
      cooldown.proposed(SequenceNumber(++slot), tick, kOthers);
      cooldown.executed(SequenceNumber(slot), tick, kListing);
    }
  }
  BOOST_TEST((rested >= 45 && rested <= 55), rested);
}

BOOST_AUTO_TEST_CASE(there_is_no_cooldown_without_other_clients) {
  Cooldown cooldown;
  cooldown.proposed(SequenceNumber(1), 0, kOthers);
  BOOST_TEST(!cooldown.lasts(0));
  for (std::uint64_t tick = 19; tick < 30; ++tick) {
    cooldown.proposed(SequenceNumber(tick), tick, kLarge);
    BOOST_TEST(cooldown.lasts(tick) == (tick < 20));
    cooldown.executed(SequenceNumber(tick), tick, 0);
  }
}

// A delayed slot does not extend the cooldown beyond its bound.
BOOST_AUTO_TEST_CASE(it_is_bounded) {
  Cooldown cooldown;
  cooldown.proposed(SequenceNumber(1), 0, kLarge);
  cooldown.executed(SequenceNumber(1), 90, 0);
  cooldown.proposed(SequenceNumber(2), 110, kOthers);
  BOOST_TEST(cooldown.lasts(110));
  BOOST_TEST(!cooldown.lasts(111));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace

}  // namespace cooldown_test
