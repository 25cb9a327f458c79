// The clients' keys among the rules that a store keeps.
#include <boost/test/unit_test.hpp>

#include "node/engine_config.hpp"
#include "store/memory_disk.hpp"

namespace breakwater::store_rules_test {

BOOST_AUTO_TEST_CASE(every_digit_of_a_clients_key_is_a_rule_and_older_stores_still_open) {
  ClusterConfig config;
  config.replicas[ReplicaId(0)] = {};
  config.clients[ClientId(1)] = {};
  const StoreIdentity right = store_identity(config, ReplicaId(0));
  for (const bool is_older : {false, true}) {
    Rules kept = right.rules;
    if (is_older) kept["client 1"].resize(kept["client 1"].size() - 48);
    MemoryDisk disk;
    Store store = Store::open(disk, right).value();
    BOOST_REQUIRE((store.claim() && store.keep_rules(kept)));
    BOOST_TEST(Store::open(disk, right).has_value());
    ClusterConfig mistyped = config;
    mistyped.clients[ClientId(1)].key.bytes[is_older ? 0 : 31] ^= 1;
    BOOST_TEST(!Store::open(disk, store_identity(mistyped, ReplicaId(0))).has_value());
  }
}

}  // namespace breakwater::store_rules_test
