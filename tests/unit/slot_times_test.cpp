#include "replication/slot_times.hpp"

#include <boost/test/unit_test.hpp>

namespace breakwater::slot_times_test {
namespace {

BOOST_AUTO_TEST_SUITE(slot_times)

void decide_one_that_takes(SlotTimes& times, std::uint64_t ticks, std::size_t requests = 1) {
  times.opened_alone(SequenceNumber(7), requests);
  for (std::uint64_t i = 0; i < ticks; ++i) times.tick();
  times.decided(SequenceNumber(6));
  times.decided(SequenceNumber(7));
}

// A busy machine makes slots slow, but the network delay to the others stays the same.
BOOST_AUTO_TEST_CASE(the_quickest_of_the_last_slots_counts) {
  SlotTimes times(8);
  decide_one_that_takes(times, 0);
  for (int i = 0; i < 15; ++i) decide_one_that_takes(times, 20);
  BOOST_TEST(!times.is_way_long());
  for (int i = 0; i < 60; ++i) decide_one_that_takes(times, 10);  // the network delay has grown
  BOOST_TEST(times.is_way_long());
  decide_one_that_takes(times, 0);
  BOOST_TEST(!times.is_way_long());
}

BOOST_AUTO_TEST_CASE(a_slow_slot_may_be_chance) {
  SlotTimes times(8);
  for (int i = 0; i < 8; ++i) {
    BOOST_TEST(!times.is_way_long());
    decide_one_that_takes(times, 2);
  }
  BOOST_TEST(times.is_way_long());
}

BOOST_AUTO_TEST_CASE(what_many_requests_cost_is_no_way) {
  SlotTimes times(8);
  decide_one_that_takes(times, 13, 64);
  BOOST_TEST(times.is_way_long());
  decide_one_that_takes(times, 12, 64);
  BOOST_TEST(!times.is_way_long());
}

// While several slots are always open, no slot measures the network delay. So after a while the delay is unknown.
BOOST_AUTO_TEST_CASE(what_was_measured_is_forgotten) {
  SlotTimes times(8);
  decide_one_that_takes(times, 12);
  BOOST_TEST(times.is_way_long());
  for (int i = 0; i < 512; ++i) times.tick();
  BOOST_TEST(!times.is_way_long());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::slot_times_test
