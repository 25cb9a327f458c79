// Which connections stay when more arrive than there is room for.
#include "net/transport/connection_table.hpp"

#include <boost/test/unit_test.hpp>

#include "net/transport/handshake_queue.hpp"

namespace breakwater::connections_test {
namespace {

constexpr ConnectionRoom kRoom{10, 6, 3};
constexpr std::uint32_t kDesk = 1, kOther = 2;

BOOST_AUTO_TEST_SUITE(connections)

// After a peer crashes, its old connections may look alive for a while.
BOOST_AUTO_TEST_CASE(the_newest_of_a_key_displaces_the_oldest) {
  ConnectionTable connections(kRoom);
  for (ConnectionTable::Id id = 1; id <= 3; ++id) {
    BOOST_TEST(!connections.came(id, "here"));
    BOOST_TEST(!connections.belongs_to(id, kDesk));
  }
  connections.came(4, "here");
  BOOST_TEST((connections.belongs_to(4, kDesk) == 1u));
  connections.came(5, "here");
  BOOST_TEST(!connections.belongs_to(5, kOther));
  connections.left(2);
  connections.came(6, "here");
  BOOST_TEST(!connections.belongs_to(6, kDesk));
  BOOST_TEST(connections.size() == 4u);
}

BOOST_AUTO_TEST_CASE(strangers_displace_those_of_the_same_address) {
  ConnectionTable connections(kRoom);
  connections.came(1, "honest");
  for (ConnectionTable::Id id = 2; id <= 6; ++id) BOOST_TEST(!connections.came(id, "flood"));
  for (ConnectionTable::Id id = 7; id <= 50; ++id) BOOST_TEST((connections.came(id, "flood") == id - 5));
  BOOST_TEST(connections.strangers() == kRoom.strangers);
  BOOST_TEST(!connections.belongs_to(1, kDesk));
}

// Strangers who own a network can use a new address each time.
BOOST_AUTO_TEST_CASE(of_equals_the_oldest_goes) {
  ConnectionTable connections(kRoom);
  ConnectionTable::Id id = 0;
  for (; id < kRoom.strangers; ++id) BOOST_TEST(!connections.came(id + 1, "flood " + std::to_string(id)));
  BOOST_TEST((connections.came(++id, "a desk") == 1u));
  for (ConnectionTable::Id gone = 2; gone <= kRoom.strangers; ++gone) {
    ++id;
    BOOST_TEST((connections.came(id, "flood " + std::to_string(id)) == gone));
  }
  BOOST_TEST(!connections.belongs_to(kRoom.strangers + 1, kDesk));  // its connection was already displaced
}

BOOST_AUTO_TEST_CASE(when_all_are_too_many_the_one_with_max_loses_one) {
  ConnectionTable connections(kRoom);
  ConnectionTable::Id id = 0;
  for (const std::uint32_t owner : {kDesk, kOther, 3u, 4u}) {
    for (int i = 0; i < (owner == kOther ? 3 : 2); ++i) {
      connections.came(++id, "here");
      BOOST_TEST(!connections.belongs_to(id, owner));
    }
  }
  BOOST_TEST(!connections.came(++id, "here"));
  BOOST_TEST(connections.size() == kRoom.all);
  BOOST_TEST((connections.came(++id, "there") == 3u));  // the oldest of kOther's
}

// At a reconfiguration all members shake hands again, which takes some round trips.
BOOST_AUTO_TEST_CASE(a_flood_from_many_addresses_does_not_end_the_handshake_of_a_member) {
  ConnectionTable connections(kRoomForReplicas);
  for (ConnectionTable::Id id = 1; id <= 3; ++id) connections.came(id, "three members on one host", true);
  for (ConnectionTable::Id id = 4; id < 2000; ++id) {
    const bool is_liar = id % 2 == 0;  // its address is familiar too
    BOOST_REQUIRE(connections.came(id, is_liar ? "liar" : "flood " + std::to_string(id), is_liar).value_or(id) > 3u);
  }
  BOOST_TEST(connections.strangers() == kRoomForReplicas.strangers);
  BOOST_TEST((connections.came(2000, "a newcomer") != 2000u));
}

BOOST_AUTO_TEST_CASE(a_liar_that_moves_on_leaves_no_familiar_connections_behind) {
  ConnectionTable connections(kRoomForReplicas);
  connections.came(1, "a member", true);
  for (ConnectionTable::Id id = 2; id < 2000; ++id) {
    BOOST_REQUIRE((connections.came(id, "liar " + std::to_string(id), true) != 1u));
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

BOOST_AUTO_TEST_CASE(on_a_busy_port_a_flood_does_not_displace_a_guest) {
  ConnectionTable connections(kRoomForClients);
  ConnectionTable::Id id = 0;
  for (; id < kRoomForClients.all * 3 / 4; ++id) connections.belongs_to(id, static_cast<std::uint32_t>(id));
  const ConnectionTable::Id guest = id;
  connections.belongs_to(guest, ConnectionTable::kGuests);
  while (++id < 4000)
    BOOST_REQUIRE(connections.came(id, id < 2500 ? "flood" : "a desk's flood", id >= 2500).value_or(id) > guest);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::connections_test
