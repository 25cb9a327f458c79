// The sessions of one client in the request queue: their order, their timers, and what spends their numbers.
#include <fmt/format.h>
#include <boost/test/unit_test.hpp>

#include "core/admission/request_queue.hpp"

namespace breakwater::session_rotation_test {
namespace {

constexpr std::uint64_t kTimeout = 100;
constexpr ClientId kClient(1);

RequestKey key(std::uint16_t session, std::uint64_t position) {
  return {kClient, number_in(SessionId(session), position)};
}
void add(RequestQueue& queue, const RequestKey& key) {
  queue.add(std::make_shared<const Request>(Request{key.first, key.second, Bytes(10), {}, {}}));
}
std::string name(const RequestPtr& request) {
  return fmt::format("{}:{} ", session_of(request->number).value, position_of(request->number));
}

BOOST_AUTO_TEST_SUITE(session_rotation)

BOOST_AUTO_TEST_CASE(sessions_take_turns_with_their_lowest_numbers) {
  RequestQueue queue;
  for (const RequestKey& k : {key(0, 3), key(0, 2), key(0, 1), key(7, 901), key(7, 900), key(UINT16_MAX, 5)})
    add(queue, k);
  queue.relay_all();
  std::string relayed, proposed;
  while (const RequestPtr request = queue.take_relay(false, 0)) relayed += name(request);
  while (queue.unproposed() > 0) proposed += name(queue.take_batch({1, kMaxBatchBytes}).at(0));
  BOOST_TEST(proposed == "0:1 7:900 65535:5 0:2 7:901 0:3 ");
  BOOST_TEST(relayed == proposed);
}

// The other sessions may have filled the client's window at a correct primary. A lying primary gains only its term.
BOOST_AUTO_TEST_CASE(a_request_is_not_late_while_other_sessions_are_served_but_it_still_waits) {
  for (const std::uint16_t other : {std::uint16_t{1}, std::uint16_t{9}}) {
    RequestQueue queue;
    add(queue, key(5, 1000));
    queue.arm(key(5, 1000), 0);
    queue.served(key(other, 1), false, 20 * kTimeout);
    queue.served(key(5, 1001), false, 20 * kTimeout + 50);  // a higher number of its own session excuses nothing
    BOOST_TEST(queue.oldest_unproposed().value() == 20 * kTimeout);
    BOOST_TEST(!queue.is_late(21 * kTimeout - 1, kTimeout));
    BOOST_TEST(queue.is_late(21 * kTimeout, kTimeout));
    BOOST_TEST(queue.has_waited_since(0));
    BOOST_TEST(!queue.pay_debt(Request{kClient, {}, {}, {}, {}}));
  }
}

BOOST_AUTO_TEST_CASE(each_session_has_its_own_floor) {
  RequestQueue queue;
  for (std::uint16_t session = 0; session < 3; ++session) {
    for (std::uint64_t position = 1; position <= 9; ++position) add(queue, key(session, position));
  }
  queue.spent(kClient, {{key(0, 0).second, key(2, 3).second}, 7});
  BOOST_TEST(queue.size() == 9u + 2u + 6u);
  BOOST_TEST((queue.holds(key(1, 8)) && queue.holds(key(2, 4))));
  queue.spent(kClient, SpentNumbers::all());
  BOOST_TEST(queue.size() == 0u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::session_rotation_test
