#include "core/slot_latency_estimator.hpp"

#include <boost/test/unit_test.hpp>

namespace breakwater::slot_latency_estimator_test {
namespace {

BOOST_AUTO_TEST_SUITE(slot_latency_estimator)

void decide_one_that_takes(SlotLatencyEstimator& times, std::uint64_t ticks, std::size_t requests = 1) {
  times.opened_alone(SequenceNumber(7), requests);
  for (std::uint64_t i = 0; i < ticks; ++i) times.tick();
  times.decided(SequenceNumber(6));
  times.decided(SequenceNumber(7));
}

// A busy machine makes some slots slow, but the network delay to the others stays the same.
BOOST_AUTO_TEST_CASE(one_stall_is_not_latency) {
  SlotLatencyEstimator times(8);
  for (int i = 0; i < 50; ++i) decide_one_that_takes(times, 2, 32);
  decide_one_that_takes(times, 150, 32);
  BOOST_TEST(!times.is_latency_high());
}

// A liar votes at once now and then. Otherwise the group waits for a distant replica.
BOOST_AUTO_TEST_CASE(a_few_quick_slots_do_not_hide_high_latency) {
  SlotLatencyEstimator times(8);
  for (int i = 0; i < 20; ++i) decide_one_that_takes(times, 1, 32);
  for (int i = 0; i < 20; ++i) decide_one_that_takes(times, 11, 32);
  BOOST_TEST(times.is_latency_high());
}

BOOST_AUTO_TEST_CASE(a_slow_slot_may_be_chance) {
  SlotLatencyEstimator times(8);
  for (int i = 0; i < 8; ++i) {
    BOOST_TEST(!times.is_latency_high());
    decide_one_that_takes(times, 2);
  }
  BOOST_TEST(times.is_latency_high());
}

BOOST_AUTO_TEST_CASE(the_cost_of_many_requests_is_not_latency) {
  SlotLatencyEstimator times(8);
  decide_one_that_takes(times, 9, 32);
  BOOST_TEST(times.is_latency_high());
  decide_one_that_takes(times, 8, 32);
  BOOST_TEST(!times.is_latency_high());
}

// While several slots are always open, no slot measures the network delay. So after a while the delay is unknown.
BOOST_AUTO_TEST_CASE(what_was_measured_is_forgotten) {
  SlotLatencyEstimator times(8);
  decide_one_that_takes(times, 12);
  BOOST_TEST(times.is_latency_high());
  for (int i = 0; i < 512; ++i) times.tick();
  BOOST_TEST(!times.is_latency_high());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::slot_latency_estimator_test
