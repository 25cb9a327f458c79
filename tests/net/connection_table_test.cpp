// Who loses a connection at a full port, and whose handshake runs next.
#include "net/transport/connection_table.hpp"

#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"

namespace breakwater::connection_table_test {

using namespace std::chrono_literals;

BOOST_AUTO_TEST_SUITE(connection_table)

BOOST_AUTO_TEST_CASE(the_newest_of_a_holder_displaces_its_oldest) {
  ConnectionTable table(10, 2);
  BOOST_TEST(!table.add(1, "other"));
  BOOST_TEST(!table.add(2, "key"));
  BOOST_TEST(!table.add(3, "key"));
  BOOST_TEST(table.add(4, "key") == 2u);
  table.remove(3);
  BOOST_TEST(!table.add(5, "key"));
}

BOOST_AUTO_TEST_CASE(a_full_table_takes_from_the_holder_with_the_most_and_then_the_oldest) {
  ConnectionTable table(3);
  BOOST_TEST(!table.add(1, "z"));
  BOOST_TEST(!table.add(2, "flood"));
  BOOST_TEST(!table.add(3, "flood"));
  BOOST_TEST(table.add(4, "flood") == 2u);
  BOOST_TEST(table.add(5, "a") == 3u);
  BOOST_TEST(table.add(6, "b") == 1u);
}

BOOST_AUTO_TEST_CASE(handshakes_run_at_their_rate_and_addresses_take_turns) {
  HandshakeQuota quota(1000, 10);
  HandshakeQuota::Clock::time_point now{1h};
  const auto arrive = [&](HandshakeQuota::Id id, const std::string& address) {
    quota.add(id, address);
    quota.set_ready(id, address);
  };
  quota.add(1, "silent");
  BOOST_TEST(!quota.take(now));
  for (HandshakeQuota::Id id = 2; id < 200; ++id) arrive(id, "flood");
  int burst = 0;
  while (quota.take(now)) ++burst;
  BOOST_TEST(burst == 21);
  arrive(200, "honest");
  for (HandshakeQuota::Id id = 201; id < 300; ++id) arrive(id, std::to_string(id));  // later addresses wait behind it
  BOOST_TEST(quota.take(now += 100ms) < 200u);
  BOOST_TEST(!quota.take(now));
  BOOST_TEST(quota.take(now += 100ms) == 200u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::connection_table_test
