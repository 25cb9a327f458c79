// What a client does when a connection closes (docs/design/timing.md, "Failover").
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"
#include "tests/support/client_rig.hpp"

namespace breakwater::client_failover_test {
namespace {

using namespace std::chrono_literals;
using testing::ClientRig;

// Returns to whom the client sends at once.
std::string set_closed(ClientRig& rig, std::uint32_t replica, bool is_closed) {
  rig.transport.sent.clear();
  rig.transport.closed.set(replica, is_closed);
  rig.after(0ms);
  return rig.transport.receivers();
}

BOOST_AUTO_TEST_SUITE(client_failover)

BOOST_AUTO_TEST_CASE(a_request_is_resent_once_and_only_if_its_own_link_closes) {
  ClientRig rig;
  rig.submit();
  BOOST_TEST(set_closed(rig, 2, true) == "");
  BOOST_TEST(set_closed(rig, 0, true) == "0 1 2 3 ");
  BOOST_TEST(set_closed(rig, 0, false) == "");
  BOOST_TEST(set_closed(rig, 0, true) == "");
}

BOOST_AUTO_TEST_CASE(new_requests_go_to_all_only_while_the_link_to_the_primary_is_closed) {
  ClientRig rig;
  set_closed(rig, 0, true);
  rig.submit(3);
  BOOST_TEST(rig.transport.receivers() == "0 1 2 3 ");
  set_closed(rig, 0, false);
  rig.submit(4);
  BOOST_TEST(rig.transport.receivers() == "0 ");
}

BOOST_AUTO_TEST_CASE(a_raft_client_searches_for_the_next_leader_at_once) {
  ClientRig rig(find_engine("raft")->routing_policy(Quorums::crash(3)));
  rig.submit(3);
  rig.hear(ClientRig::reply(0));
  rig.submit(4);
  BOOST_TEST(set_closed(rig, 0, true) == "0 1 2 0 1 2 ");  // the request, and a status query
  rig.transport.sent.clear();
  rig.after(10ms);
  BOOST_TEST(rig.transport.receivers() == "0 1 2 ");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::client_failover_test
