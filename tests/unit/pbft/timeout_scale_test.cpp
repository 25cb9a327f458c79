#include "pbft/liveness/timeout_scale.hpp"

#include <boost/test/unit_test.hpp>

namespace timeout_scale_test {

using breakwater::kMinRequestWork;
using breakwater::pbft::TimeoutScale;

namespace {

// Runs `ticks` ticks, each of which executes requests with this much work. Returns how many of the ticks count.
std::uint64_t counted(TimeoutScale& timeout_scale, std::uint64_t ticks, std::uint64_t work,
                      std::uint64_t extra_work = 0) {
  std::uint64_t sum = 0;
  for (; ticks > 0; --ticks) {
    timeout_scale.worked(work, extra_work);
    sum += timeout_scale.skips_tick() ? 0 : 1;
  }
  return sum;
}

BOOST_AUTO_TEST_SUITE(timeout_scale)

BOOST_AUTO_TEST_CASE(small_requests_slow_no_clock) {
  TimeoutScale timeout_scale;
  BOOST_TEST(counted(timeout_scale, 800, 4 * kMinRequestWork) == 800u);
}

// The slowdown is limited, because a client could send such requests for ever to help a lying primary.
BOOST_AUTO_TEST_CASE(large_requests_and_long_commands_slow_it_to_a_half) {
  TimeoutScale large, costly;
  BOOST_TEST(counted(large, 800, 100 * kMinRequestWork) == 400u);
  BOOST_TEST(counted(costly, 800, kMinRequestWork, 100 * kMinRequestWork) == 400u);
  BOOST_TEST(counted(large, 1000, kMinRequestWork) >= 900u);  // the effect is gone after a second
}

BOOST_AUTO_TEST_CASE(a_large_request_now_and_then_changes_little) {
  TimeoutScale timeout_scale;
  std::uint64_t sum = 0;
  for (int i = 0; i < 10; ++i) sum += counted(timeout_scale, 1, 20 * kMinRequestWork) + counted(timeout_scale, 99, 0);
  BOOST_TEST(sum >= 900u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace

}  // namespace timeout_scale_test
