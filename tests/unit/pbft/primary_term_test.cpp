// For how long a primary leads while requests wait.
#include "pbft/liveness/primary_term.hpp"

#include <boost/test/unit_test.hpp>

#include "crypto/batch.hpp"

namespace breakwater::pbft::primary_term_test {
namespace {

constexpr std::uint64_t kTimeout = 160, kWay = kTimeout / 16;

// Ticks until the turn is over, up to a limit. One request waits for `wait` ticks out of `every`.
std::uint64_t turn(std::uint64_t limit, std::uint64_t wait, std::uint64_t every, bool follows = true) {
  PrimaryTerm lead(kTimeout);
  RequestQueue requests;
  std::uint64_t number = 0;
  for (std::uint64_t tick = 1; tick <= limit; ++tick) {
    if (tick % every == 0) {
      requests.add(std::make_shared<Request>(make_request(ClientId(1), RequestNumber(++number), Bytes(10), {})));
      requests.arm({ClientId(1), RequestNumber(number)}, tick);
    }
    if (number > 0 && tick % every == wait) requests.executed({ClientId(1), RequestNumber(number)});
    lead.tick(requests, tick, 1, follows, false);
    if (lead.is_over()) return tick;
  }
  return limit;
}

BOOST_AUTO_TEST_SUITE(primary_term)

BOOST_AUTO_TEST_CASE(it_ends_after_eight_timeouts_in_which_requests_waited) {
  BOOST_TEST(turn(5000, 8 * kWay, 9 * kWay) == 8 * kTimeout);
  BOOST_TEST(turn(5000, 8 * kWay, 20 * kWay) == 5000u);  // less than half of the time
  BOOST_TEST(turn(5000, kWay - 1, kWay) == 5000u);       // each for a moment
  BOOST_TEST(turn(5000, 8 * kWay, 9 * kWay, false) == 5000u);
}

// A good start does not extend the primary's turn.
BOOST_AUTO_TEST_CASE(the_last_eight_timeouts_count) {
  PrimaryTerm lead(kTimeout);
  RequestQueue requests;
  constexpr std::uint64_t kGood = 10 * kTimeout;
  std::uint64_t tick = 0;
  for (; !lead.is_over() && tick < 100 * kTimeout; ++tick) {
    if (tick == kGood) {
      requests.add(std::make_shared<Request>(make_request(ClientId(1), RequestNumber(1), Bytes(10), {})));
      requests.arm({ClientId(1), RequestNumber(1)}, tick);
    }
    lead.tick(requests, tick, 1, true, false);
  }
  BOOST_TEST((tick > kGood + 4 * kTimeout && tick <= kGood + 5 * kTimeout + kWay), tick);
}

// A request that arrives and is answered between two ticks has waited, too.
BOOST_AUTO_TEST_CASE(it_ends_as_early_on_a_backup_that_misses_ticks) {
  PrimaryTerm lead(kTimeout);
  RequestQueue requests;
  std::uint64_t tick = 0;
  for (; !lead.is_over() && tick < 1000; ++tick) {
    if (tick > 0) requests.executed({ClientId(1), RequestNumber(tick)});
    requests.add(std::make_shared<Request>(make_request(ClientId(1), RequestNumber(tick + 1), Bytes(10), {})));
    requests.arm({ClientId(1), RequestNumber(tick + 1)}, tick);
    lead.tick(requests, tick, 2 * kWay, true, false);
  }
  BOOST_TEST(tick == 8 * kTimeout / (2 * kWay));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::pbft::primary_term_test
