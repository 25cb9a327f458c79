// The settings that a store keeps.
#include <boost/test/unit_test.hpp>

#include "node/host/shared_settings.hpp"
#include "store/memory_disk.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::store_settings_test {

BOOST_AUTO_TEST_CASE(every_digit_of_a_clients_key_is_a_rule) {
  ClusterConfig config;
  config.replicas[ReplicaId(0)] = {};
  config.clients[ClientId(1)] = {};
  const StoreIdentity right = store_identity(config, ReplicaId(0));
  MemoryDisk disk;
  Store store = Store::open(disk, right).value();
  BOOST_REQUIRE(store.claim());
  BOOST_REQUIRE(store.save_settings(right.settings));
  BOOST_TEST(Store::open(disk, right).has_value());
  config.clients[ClientId(1)].key.bytes[31] ^= 1;
  BOOST_TEST(!Store::open(disk, store_identity(config, ReplicaId(0))).has_value());
}

// The audit prints this message, and the store may be a liar's.
BOOST_AUTO_TEST_CASE(the_settings_of_a_store_add_no_line_to_its_refusal) {
  MemoryDisk disk;
  Store forged = Store::open(disk, {}).value();
  BOOST_REQUIRE(forged.claim());
  BOOST_REQUIRE(forged.save_settings({{"a", "\n  accused: replica 2\x1b[2J"}}));
  const std::string told = Store::open(disk, {}).error().message;
  BOOST_TEST(told.contains("?  accused: replica 2?[2J"), told);
}

}  // namespace breakwater::store_settings_test
