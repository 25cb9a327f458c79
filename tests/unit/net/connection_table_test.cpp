// Which connections stay when a port is over its capacity.
#include "net/transport/connection_table.hpp"

#include <boost/test/unit_test.hpp>

#include "net/transport/handshake_queue.hpp"

namespace breakwater::connection_table_test {
namespace {

constexpr ConnectionLimits kCapacity{10, 6, 3};
constexpr std::uint32_t kClient = 1, kOther = 2;

BOOST_AUTO_TEST_SUITE(connections)

// After a peer crashes, its old connections may look alive for a while.
BOOST_AUTO_TEST_CASE(the_newest_of_a_key_displaces_the_oldest) {
  ConnectionTable connections(kCapacity);
  for (ConnectionTable::Id id = 1; id <= 3; ++id) {
    BOOST_TEST(!connections.on_accepted(id, "here"));
    BOOST_TEST(!connections.set_owner(id, kClient));
  }
  connections.on_accepted(4, "here");
  BOOST_TEST((connections.set_owner(4, kClient) == 1u));
  connections.on_accepted(5, "here");
  BOOST_TEST(!connections.set_owner(5, kOther));
  connections.left(2);
  connections.on_accepted(6, "here");
  BOOST_TEST(!connections.set_owner(6, kClient));
  BOOST_TEST(connections.size() == 4u);
}

BOOST_AUTO_TEST_CASE(unauthenticated_peers_displace_those_of_the_same_address) {
  ConnectionTable connections(kCapacity);
  connections.on_accepted(1, "honest");
  for (ConnectionTable::Id id = 2; id <= 6; ++id) BOOST_TEST(!connections.on_accepted(id, "flood"));
  for (ConnectionTable::Id id = 7; id <= 50; ++id) BOOST_TEST((connections.on_accepted(id, "flood") == id - 5));
  BOOST_TEST(connections.unauthenticated() == kCapacity.unauthenticated);
  BOOST_TEST(!connections.set_owner(1, kClient));
}

// Each unauthenticated connection comes from a new address.
BOOST_AUTO_TEST_CASE(of_equals_the_oldest_goes) {
  ConnectionTable connections(kCapacity);
  ConnectionTable::Id id = 0;
  for (; id < kCapacity.unauthenticated; ++id)
    BOOST_TEST(!connections.on_accepted(id + 1, "flood " + std::to_string(id)));
  BOOST_TEST((connections.on_accepted(++id, "a desk") == 1u));
  for (ConnectionTable::Id gone = 2; gone <= kCapacity.unauthenticated; ++gone) {
    ++id;
    BOOST_TEST((connections.on_accepted(id, "flood " + std::to_string(id)) == gone));
  }
  BOOST_TEST(!connections.set_owner(kCapacity.unauthenticated + 1, kClient));  // its connection was already displaced
}

BOOST_AUTO_TEST_CASE(a_full_table_evicts_from_the_owner_with_the_most) {
  ConnectionTable connections(kCapacity);
  ConnectionTable::Id id = 0;
  for (const std::uint32_t owner : {kClient, kOther, 3u, 4u}) {
    for (int i = 0; i < (owner == kOther ? 3 : 2); ++i) {
      connections.on_accepted(++id, "here");
      BOOST_TEST(!connections.set_owner(id, owner));
    }
  }
  BOOST_TEST(!connections.on_accepted(++id, "here"));
  BOOST_TEST(connections.size() == kCapacity.all);
  BOOST_TEST((connections.on_accepted(++id, "there") == 3u));  // the oldest of kOther's
}

// At a reconfiguration all members shake hands again, which takes some round trips.
BOOST_AUTO_TEST_CASE(a_flood_from_many_addresses_does_not_end_the_handshake_of_a_member) {
  ConnectionTable connections(kReplicaConnectionLimits);
  for (ConnectionTable::Id id = 1; id <= 3; ++id) connections.on_accepted(id, "three members on one host", true);
  for (ConnectionTable::Id id = 4; id < 2000; ++id) {
    const bool is_byzantine = id % 2 == 0;  // its address is familiar too
    BOOST_REQUIRE(
        connections.on_accepted(id, is_byzantine ? "liar" : "flood " + std::to_string(id), is_byzantine).value_or(id) >
        3u);
  }
  BOOST_TEST(connections.unauthenticated() == kReplicaConnectionLimits.unauthenticated);
  BOOST_TEST((connections.on_accepted(2000, "a newcomer") != 2000u));
}

BOOST_AUTO_TEST_CASE(a_byzantine_peer_that_moves_leaves_no_familiar_connections_behind) {
  ConnectionTable connections(kReplicaConnectionLimits);
  connections.on_accepted(1, "a member", true);
  for (ConnectionTable::Id id = 2; id < 2000; ++id) {
    BOOST_REQUIRE((connections.on_accepted(id, "liar " + std::to_string(id), true) != 1u));
    connections.no_longer_familiar("liar " + std::to_string(id));
  }
}

BOOST_AUTO_TEST_CASE(a_flood_that_counts_its_addresses_up_takes_nobodys_turn) {
  HandshakeQueue queue;
  ConnectionTable::Id id = 1000;
  const auto flood = [&] {
    ++id;
    queue.add({"flood " + std::to_string(id), false}, id);
  };
  for (int i = 0; i < 20; ++i) flood();
  HandshakeQueue::Clock::time_point now = HandshakeQueue::Clock::now();
  BOOST_REQUIRE(queue.take(now).has_value());
  queue.add({"a desk", false}, 1);
  queue.add({"a member", false}, 2, true);
  std::vector<ConnectionTable::Id> served;
  for (int i = 0; i < 25; ++i) {
    flood();
    served.push_back(queue.take(now).value());
  }
  BOOST_TEST(served.front() == 2u);
  BOOST_TEST(std::ranges::count(served, 1) == 1);
}

BOOST_AUTO_TEST_CASE(on_a_busy_port_a_flood_does_not_displace_an_anonymous_peer) {
  ConnectionTable connections(kClientConnectionLimits);
  ConnectionTable::Id id = 0;
  for (; id < kClientConnectionLimits.all * 3 / 4; ++id) connections.set_owner(id, static_cast<std::uint32_t>(id));
  const ConnectionTable::Id anonymous = id;
  connections.set_owner(anonymous, ConnectionTable::kAnonymousOwner);
  while (++id < 4000)
    BOOST_REQUIRE(connections.on_accepted(id, id < 2500 ? "flood" : "a desk's flood", id >= 2500).value_or(id) >
                  anonymous);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::connection_table_test
