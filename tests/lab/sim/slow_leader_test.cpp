// A leader with a sick host is replaced: PBFT's backups time it, and a Raft leader judges itself.
#include <boost/test/unit_test.hpp>

#include "lab/fault/fault.hpp"
#include "lab/sim/cluster/cluster.hpp"
#include "raft/messages.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::sim::slow_leader_test {
namespace {

struct SlowWorld {
  SlowWorld(std::string_view engine, std::uint32_t replicas) : world(options(engine, replicas)) {
    world.clients().submit(0, booking::Open{"V", "A", 1, {}});
    BOOST_REQUIRE(world.run_until([&] { return world.all_answered(); }, 30'000));
  }
  static ClusterOptions options(std::string_view engine, std::uint32_t replicas) {
    ClusterOptions o;
    o.engine = engine;
    o.replicas = replicas;
    o.primary_term_ticks = 1'000'000;  // no rotation
    return o;
  }

  std::uint32_t leader() {
    std::uint32_t id = 0;
    const auto find = [&] {
      for (id = 0; id < world.options().replicas; ++id) {
        if (world.host(id).is_up() && is_leading(world.host(id).status().role)) return true;
      }
      return false;
    };
    BOOST_REQUIRE(world.run_until(find, 30'000));
    return id;
  }
  void slow_down(std::uint32_t id) { fault::inject(world, fault::SlowDisk{ReplicaId(id), 400}); }
  void delay_links_of(std::uint32_t id) {
    fault::inject(world, fault::SetLinks{{{ReplicaId(id)}, {}, {.delay_ms = 40}}});
  }
  // Sends one request after another for this long. Returns how long the last one took.
  std::uint64_t work_for(std::uint64_t ms) {
    std::uint64_t began = 0;
    for (const std::uint64_t end = world.now_ms() + ms; world.now_ms() < end;) {
      began = world.now_ms();
      world.clients().submit(1, booking::Cancel{"1"});
      BOOST_REQUIRE(world.run_until([&] { return world.all_answered(); }, 30'000));
    }
    return world.now_ms() - began;
  }

  Cluster world;
};

constexpr std::pair<std::string_view, std::uint32_t> kSlowGroups[] = {{"raft", 3}, {"pbft", 4}};

}  // namespace

BOOST_AUTO_TEST_SUITE(slow_leader)

BOOST_AUTO_TEST_CASE(a_leader_with_a_slow_disk_or_slow_links_is_replaced_once) {
  for (const auto& [engine, replicas] : kSlowGroups) {
    for (const auto make_sick : {&SlowWorld::slow_down, &SlowWorld::delay_links_of}) {
      SlowWorld group(engine, replicas);
      const std::uint32_t slow = group.leader();
      const ViewNumber view = group.world.host(slow).status().view;
      group.work_for(2000);
      (group.*make_sick)(slow);
      BOOST_TEST(group.work_for(10'000) < 60u);

      const std::uint32_t next = group.leader();
      BOOST_TEST(next != slow);
      BOOST_TEST(group.world.host(next).status().view.value == view.value + 1);
      BOOST_TEST(group.world.host(next).status().view_change_reason ==
                 (engine == "raft" ? ViewChangeReason::planned_hand_over : ViewChangeReason::primary_slow));
    }
  }
}

BOOST_AUTO_TEST_CASE(a_frozen_primary_is_replaced_long_before_the_timeout) {
  SlowWorld group("pbft", 4);
  group.work_for(2000);
  group.world.host(group.leader()).pause(10'000);
  BOOST_TEST(group.work_for(1) < 600u);
}

BOOST_AUTO_TEST_CASE(nobody_hands_over_when_all_disks_are_slow) {
  for (const auto& [engine, replicas] : kSlowGroups) {
    SlowWorld group(engine, replicas);
    const ViewNumber view = group.world.host(group.leader()).status().view;
    for (std::uint32_t id = 0; id < replicas; ++id) group.slow_down(id);
    group.work_for(20'000);
    BOOST_TEST(group.world.host(group.leader()).status().view.value == view.value);
  }
}

BOOST_AUTO_TEST_CASE(a_raft_leader_asks_again_and_passes_over_a_slow_follower) {
  SlowWorld group("raft", 5);
  const std::uint32_t slow = group.leader(), also_slow = slow == 0 ? 1 : 0;
  group.slow_down(also_slow);
  group.work_for(5000);
  std::size_t asked = 0;
  group.world.network().filter([&](ReplicaId, ReplicaId, const Message& m) {
    return m.kind() != MessageKind::timeout_now || ++asked > 1;  // the first is lost
  });
  group.slow_down(slow);
  BOOST_TEST(group.work_for(30'000) < 200u);
  BOOST_TEST(asked >= 2u);
  BOOST_TEST(group.leader() != slow);
  BOOST_TEST(group.leader() != also_slow);
}

BOOST_AUTO_TEST_CASE(a_slow_raft_follower_campaigns_last) {
  for (std::uint32_t step = 1; step <= 2; ++step) {
    SlowWorld group("raft", 3);
    const std::uint32_t first = group.leader(), slow = (first + step) % 3;
    group.slow_down(slow);
    group.work_for(5000);
    fault::inject(group.world, fault::SlowDisk{ReplicaId(slow), 30});  // its ticks must not lag
    group.world.run_for(2000);
    group.world.host(first).crash();
    BOOST_TEST(group.leader() != slow);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::sim::slow_leader_test
