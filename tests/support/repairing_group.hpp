// A simulated group that has done some work, and whose stores a test damages.
#pragma once

#include <numeric>

#include "lab/sim/cluster/cluster.hpp"
#include "replica/leaf_keys.hpp"
#include "replica/replica.hpp"
#include "store/repair.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::sim {

// Its archives no longer begin with slot 1, unless `keeps_all_slots`, so only peers can give a leaf back.
struct RepairingGroup {
  explicit RepairingGroup(const std::string& engine, bool keeps_all_slots = false)
      : world(options_of(engine, keeps_all_slots)) {
    work(70);
    digest = world.host(0).replica().state_digest();
  }

  static ClusterOptions options_of(const std::string& engine, bool keeps_all_slots) {
    ClusterOptions options;
    options.engine = engine;
    options.replicas = find_engine(engine)->min_replicas;
    options.checkpoint_interval = 8;
    options.log_window = 16;
    if (!keeps_all_slots) options.archive_retention = 50;
    return options;
  }

  void work(int slots) {
    for (int slot = 0; slot < slots; ++slot) {
      world.clients().submit(1, booking::Cancel{"booking-" + std::to_string(world.now_ms())});
      BOOST_REQUIRE(world.run_until([&] { return world.all_answered(); }, 60'000));
    }
    world.run_for(1000);
  }
  // The time's leaf changes with each slot.
  void spoil_time(std::uint32_t id) { spoil(id, Table::leaves, stored_leaf_key(kTimeKey)); }
  void spoil(std::uint32_t id, Table table, ByteView key) {
    if (world.host(id).is_up()) world.host(id).crash();
    BOOST_REQUIRE(world.host(id).disk().damage(table, key, kChecksumBytes, 1));
  }
  Bytes key_in(std::uint32_t id, Table table, std::size_t position) {
    Bytes found;
    std::ignore = world.host(id).disk().scan(table, {}, [&](ByteView key, ByteView) {
      found.assign(key.begin(), key.end());
      return position-- > 0;
    });
    return found;
  }
  SequenceNumber checkpoint(std::uint32_t id) {
    return checkpoint_of(Store::open_any(world.host(id).disk()).value()).value();
  }

  // The store stays sound, as if the replica had computed this value.
  void rewrite(std::uint32_t id, Table table, const Bytes& key, const std::function<Bytes(const Bytes&)>& change) {
    Store store = Store::open_any(world.host(id).disk()).value();
    BOOST_REQUIRE(store.commit(std::vector<Record>{{table, key, change(store.get(table, key).value().value())}}));
  }

  // Starts these replicas, and waits until all that run are whole and agree.
  void expect_repair(const std::vector<std::uint32_t>& ids) {
    for (const std::uint32_t id : ids) world.host(id).revive();
    const auto is_whole = [&](std::uint32_t id) {
      return world.host(id).is_up() && !world.host(id).is_repairing() &&
             world.host(id).replica().state_digest() == digest;
    };
    BOOST_REQUIRE(world.run_until([&] { return std::ranges::all_of(ids, is_whole); }, 20'000));
    for (const std::uint32_t id : ids) BOOST_TEST(check_content(world.host(id).disk()).value().sound());
    BOOST_TEST(world.violation() == "");
  }
  std::vector<std::uint32_t> all() {
    std::vector<std::uint32_t> ids(world.host_count());
    std::iota(ids.begin(), ids.end(), 0);
    return ids;
  }

  Cluster world;
  Digest digest;
};

}  // namespace breakwater::sim
