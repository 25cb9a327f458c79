// Who gets a request at first, under a primary that orders only what backups relay.
#include "sdk/client/routes.hpp"

#include <boost/test/unit_test.hpp>

namespace breakwater::routes_test {
namespace {

using namespace std::chrono_literals;

struct Caller {
  RouteSelector routes = {};
  RouteSelector::Clock::time_point now = RouteSelector::Clock::time_point() + 1h;
  RouteSelector::Clock::duration near = 4ms, far = 4ms;  // every third helper is the far one
  bool backups_relay = true;
  int helped = 0;

  // Keeps that many requests in flight. Returns the percentage that went to helpers.
  int run(RouteSelector::Clock::duration time, int in_flight) {
    const int before = helped;
    int sent = 0;
    for (const auto end = now + time; now < end; ++sent) {
      const Route route = routes.next(backups_relay, now);
      const auto latency = route == Route::helped && ++helped % 3 == 0 ? far : near;
      routes.record_outcome(route, route == Route::alone ? RouteMonitor::Help::needed : RouteMonitor::Help::none,
                            latency);
      now += latency / in_flight;
    }
    return 100 * (helped - before) / sent;
  }
};

BOOST_AUTO_TEST_SUITE(routes)

BOOST_AUTO_TEST_CASE(only_a_busy_client_uses_helpers) {
  BOOST_TEST(Caller().run(1s, 32) > 80);
  BOOST_TEST((Caller{.near = 20ms, .far = 20ms}.run(60s, 1)) == 0);
  BOOST_TEST(Caller{.backups_relay = false}.run(1s, 32) == 0);
}

BOOST_AUTO_TEST_CASE(a_far_helper_is_given_up_within_a_second_of_a_slow_spell) {
  for (const int in_flight : {1, 4, 32, 256}) {
    Caller caller{.near = 500ms, .far = 600ms};
    caller.run(30s, in_flight);
    caller.near = 4ms;
    caller.far = 100ms;
    caller.run(1s, in_flight);
    BOOST_TEST(caller.run(1s, in_flight) <= 5, "with " << in_flight << " in flight");
  }
}

BOOST_AUTO_TEST_CASE(helpers_return_when_the_far_one_is_near_again) {
  Caller caller{.far = 100ms};
  BOOST_TEST(caller.run(10s, 32) <= 5);
  caller.far = caller.near;
  caller.run(1s, 32);
  BOOST_TEST(caller.run(1s, 32) > 80);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::routes_test
