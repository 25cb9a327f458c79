// When a client sends a request to all replicas at once.
#include "sdk/client/route_monitor.hpp"

#include <boost/test/unit_test.hpp>

namespace breakwater::route_monitor_test {
namespace {

using enum RouteMonitor::Help;

// Counts how many of the next `requests` go to only one replica. One in `good` of those, or none, is answered in time.
int told_one(RouteMonitor& route_monitor, int requests, int good) {
  int alone = 0;
  for (int i = 0; i < requests; ++i) {
    if (route_monitor.should_use()) route_monitor.record_outcome(good != 0 && ++alone % good == 0 ? none : needed);
  }
  return alone;
}

BOOST_AUTO_TEST_SUITE(route_monitor)

BOOST_AUTO_TEST_CASE(a_late_answer_now_and_then_changes_nothing) {
  RouteMonitor route_monitor;
  for (int i = 0; i < 10'000; ++i) {
    BOOST_REQUIRE(route_monitor.should_use());
    route_monitor.record_outcome(i % 40 != 0 ? unclear : needed);
  }
}

BOOST_AUTO_TEST_CASE(a_replica_that_is_not_enough_is_seldom_tried) {
  for (const int good : {2, 3, 4, 8}) {
    RouteMonitor route_monitor;
    const int alone = told_one(route_monitor, 10'000, good);
    BOOST_TEST(alone < 100, good << ": " << alone);
    // The client notices when one replica is enough again.
    BOOST_TEST(told_one(route_monitor, 2 * RouteMonitor::kLongest, 1) >= RouteMonitor::kLongest);
  }
}

// Many requests in flight are late together. That counts as one failure.
BOOST_AUTO_TEST_CASE(what_was_under_way_before_counts_once) {
  RouteMonitor route_monitor;
  for (int i = 0; i < 200; ++i) BOOST_TEST(route_monitor.should_use());
  for (int i = 0; i < 200; ++i) route_monitor.record_outcome(needed);
  BOOST_TEST(told_one(route_monitor, RouteMonitor::kShortest, 1) == 0);
  // The client tries a single replica again with only one request.
  BOOST_TEST(route_monitor.should_use());
  for (int i = 0; i < 10; ++i) BOOST_TEST(!route_monitor.should_use());
  route_monitor.record_outcome(none);
  BOOST_TEST((route_monitor.should_use() && route_monitor.should_use()));
}

// Otherwise the client would skip the test, and a whole window of requests would be late again.
BOOST_AUTO_TEST_CASE(what_was_under_way_before_restores_no_confidence) {
  RouteMonitor route_monitor;
  for (int i = 0; i < 64; ++i) BOOST_TEST(route_monitor.should_use());
  for (int i = 0; i < 64; ++i) route_monitor.record_outcome(i >= 60 ? none : needed);
  BOOST_TEST(told_one(route_monitor, RouteMonitor::kShortest, 1) == 0);
  BOOST_TEST((route_monitor.should_use() && !route_monitor.should_use()));
}

BOOST_AUTO_TEST_CASE(a_test_that_went_to_all_replicas_has_failed) {
  RouteMonitor route_monitor;
  for (int i = 0; i < 64; ++i) BOOST_TEST(route_monitor.should_use());
  for (int i = 0; i < 64; ++i) route_monitor.record_outcome(needed);
  BOOST_TEST(told_one(route_monitor, RouteMonitor::kShortest, 1) == 0);
  BOOST_TEST(route_monitor.should_use());
  route_monitor.record_outcome(unclear);
  BOOST_TEST(told_one(route_monitor, 2 * RouteMonitor::kShortest, 1) == 0);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::route_monitor_test
