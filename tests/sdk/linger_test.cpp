// When a client sends the calls that wait.
#include "sdk/client/linger.hpp"

#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"

namespace breakwater::linger_test {

using namespace std::chrono_literals;

struct Caller {
  void call(std::size_t calls, Linger::Clock::duration latency) {
    linger.sent(calls);
    linger.answered(calls, latency, now += latency);
  }
  long wait_ms(std::size_t waiting) const { return (linger.due(waiting, now) - now) / 1ms; }

  Linger linger;
  Linger::Clock::time_point now;
};

BOOST_FIXTURE_TEST_SUITE(client_linger, Caller)

BOOST_AUTO_TEST_CASE(a_lone_caller_never_waits) {
  for (const auto latency : {8ms, 1ms, 1ms, 200ms}) {
    BOOST_TEST(wait_ms(1) == 0);
    call(1, latency);
  }
  call(64, 8ms);
  now += 8ms;
  BOOST_TEST(wait_ms(1) == 0);
}

BOOST_AUTO_TEST_CASE(a_bundle_waits_for_the_answered_callers_for_half_of_the_latency) {
  linger.sent(4);
  call(60, 8ms);
  linger.answered(4, 8ms, now);
  BOOST_TEST(wait_ms(63) == 4);
  BOOST_TEST(wait_ms(64) == 0);
}

BOOST_AUTO_TEST_CASE(the_bound_holds_however_many_requests_are_in_flight) {
  call(1, 5s);
  for (int request = 0; request < 100; ++request) linger.sent(3);
  BOOST_TEST(wait_ms(1) == 10);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::linger_test
