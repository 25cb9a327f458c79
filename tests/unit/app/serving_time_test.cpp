#include "app/node/serving_time.hpp"

#include <boost/test/unit_test.hpp>

namespace breakwater::serving_time_test {

BOOST_AUTO_TEST_SUITE(serving_time)

BOOST_AUTO_TEST_CASE(a_flood_gets_one_long_round_for_what_was_executed) {
  ServingTime time;
  for (int slot = 0; slot < 1000; ++slot) time.slot_executed(64);
  BOOST_TEST((time.allowed() > 10 * ServingTime::kMinRound && time.allowed() < 20 * ServingTime::kMinRound));
  time.served_for(time.allowed());
  time.begin_round({});
  BOOST_TEST((time.allowed() == ServingTime::kMinRound));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::serving_time_test
