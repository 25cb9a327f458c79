// Which connections a client's answers go to.
#include <boost/test/unit_test.hpp>

#include "core/sessions/sessions.hpp"
#include "node/host/client_routes.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::client_routes_test {
namespace {

const ClientId kClient{1};

ClientRoute route(std::uint8_t id) { return {{id}}; }

std::string names(const std::vector<ClientRoute>& routes) {
  std::string out;
  for (const ClientRoute& r : routes) out += std::to_string(r.routing_id.at(0)) + " ";
  return out;
}

BOOST_AUTO_TEST_SUITE(client_routes)

BOOST_AUTO_TEST_CASE(the_asker_gets_its_answer) {
  ClientRoutes routes;
  routes.asked(kClient, RequestNumber(1), route(10));
  routes.asked(kClient, RequestNumber(2), route(20));
  BOOST_TEST(names(routes.routes_of(kClient, RequestNumber(1))) == "10 ");
  BOOST_TEST(names(routes.routes_of(kClient, RequestNumber(2))) == "20 ");
}

BOOST_AUTO_TEST_CASE(a_retry_over_a_new_connection_moves_the_answer) {
  ClientRoutes routes;
  routes.asked(kClient, RequestNumber(1), route(10));
  routes.asked(kClient, RequestNumber(1), route(11));
  BOOST_TEST(names(routes.routes_of(kClient, RequestNumber(1))) == "11 ");
}

BOOST_AUTO_TEST_CASE(a_refusal_is_sent_once_for_each_time_that_the_client_asks) {
  ClientRoutes routes;
  for (std::uint64_t n = 1000; n < 1000 + ClientRoutes::kNumbersKept; ++n)
    routes.asked(kClient, RequestNumber(n), route(10));

  for (const ReplyStatus status : {ReplyStatus::expired, ReplyStatus::number_reused, ReplyStatus::key_refused}) {
    Reply refusal;
    std::tie(refusal.client, refusal.number, refusal.status) = std::tuple(kClient, RequestNumber(1), status);
    BOOST_TEST(names(routes.take_routes(refusal)) == "");
    routes.asked(kClient, RequestNumber(1), route(11));
    BOOST_TEST(names(routes.take_routes(refusal)) == "11 ");
    BOOST_TEST(names(routes.take_routes(refusal)) == "");
  }
}

// A replica that the client did not ask executes the request too, and answers wherever the client may listen.
BOOST_AUTO_TEST_CASE(an_unrequested_answer_goes_to_the_recent_routes) {
  ClientRoutes routes;
  for (std::uint8_t i = 1; i <= ClientRoutes::kRecentRoutes + 2; ++i) routes.heard(kClient, route(i));
  BOOST_TEST(names(routes.routes_of(kClient, RequestNumber(1))) == "3 4 5 6 ");
  routes.heard(kClient, route(3));
  routes.heard(kClient, route(7));
  BOOST_TEST(names(routes.routes_of(kClient, RequestNumber(1))) == "5 6 3 7 ");
}

BOOST_AUTO_TEST_CASE(clients_are_apart) {
  ClientRoutes routes;
  routes.asked(kClient, RequestNumber(1), route(10));
  BOOST_TEST(routes.routes_of(ClientId(2), RequestNumber(1)).empty());
  BOOST_TEST(routes.routes_of(ClientId(2), RequestNumber(1)).empty());
}

BOOST_AUTO_TEST_CASE(numbers_are_bounded_and_the_lowest_go_first) {
  ClientRoutes routes;
  routes.asked(kClient, RequestNumber(1), route(10));
  for (std::uint64_t n = 2; n <= ClientRoutes::kNumbersKept + 1; ++n)
    routes.asked(kClient, RequestNumber(n), route(20));
  routes.heard(kClient, route(30));
  BOOST_TEST(names(routes.routes_of(kClient, RequestNumber(1))) == "10 20 30 ");  // forgotten: all recent ones
  BOOST_TEST(names(routes.routes_of(kClient, RequestNumber(2))) == "20 ");
}

BOOST_AUTO_TEST_CASE(each_session_gets_only_its_own_answers) {
  ClientRoutes routes;
  for (std::uint8_t i = 0; i <= kMaxSessions + 1; ++i) routes.heard(kClient, route(i), SessionId(i));
  BOOST_TEST(routes.routes_of(kClient, number_in(SessionId(0), 1)).empty());  // one too many, and least recently heard
  for (std::uint8_t i = 1; i <= kMaxSessions + 1; ++i)
    BOOST_TEST(names(routes.routes_of(kClient, number_in(SessionId(i), 1))) == std::to_string(i) + " ");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::client_routes_test
