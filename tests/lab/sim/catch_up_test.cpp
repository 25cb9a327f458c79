// What catching up costs over a thin link, and what happens to a Raft follower whose store was rolled back.
#include <boost/test/unit_test.hpp>

#include "lab/fault/fault.hpp"
#include "lab/sim/cluster/cluster.hpp"
#include "node/host/hosted_engine.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/filters.hpp"

namespace breakwater::sim::catch_up_test {
namespace {

ClusterOptions options_for(std::string_view engine, std::uint64_t window) {
  ClusterOptions o;
  o.engine = engine;
  o.replicas = engine == "raft" ? 3 : 4;
  o.checkpoint_interval = window / 4;
  o.log_window = o.snapshot_lag = window;
  o.election_timeout_ticks = 100;
  o.checks_all_invariants = false;
  return o;
}

struct Group {
  explicit Group(const ClusterOptions& options) : world(options), replicas(options.replicas) {
    for (int voyage = 0; voyage < 8; ++voyage)
      world.clients().submit(0, booking::Open{"V" + std::to_string(voyage), "A", 1000, {}});
    settle();
    while (world.host(leader).status().role != ReplicaRole::leader &&
           world.host(leader).status().role != ReplicaRole::primary)
      ++leader;
    late = (leader + 2) % replicas;
  }
  ~Group() { BOOST_TEST(world.violation().empty(), world.violation()); }

  void settle() {
    BOOST_REQUIRE(world.run_until([&] { return world.all_answered(); }, 30'000));
    world.run_for(100);
  }
  // Each slot has one request with `bundle` bookings.
  void sell(int slots, int bundle) {
    for (int slot = 0; slot < slots; ++slot) {
      std::vector<Bytes> commands;
      for (int i = 0; i < bundle; ++i, ++sold) {
        const booking::Target target{{"V" + std::to_string(sold % 8)}, std::nullopt, "A"};
        commands.push_back(booking::encode(booking::Reserve{target, std::string(50, 'b') + std::to_string(sold)}));
      }
      const RequestPtr request = world.clients().make_signed_request(1, ++requests, commands);
      for (std::uint32_t id = 0; id < replicas; ++id) world.clients().send_request(request, ReplicaId(id));
      world.run_for(30);
    }
  }
  std::size_t bytes_in(std::uint32_t id, Table table) {
    std::size_t bytes = 0;
    BOOST_REQUIRE(world.host(id).store().scan(table, {}, [&](ByteView key, ByteView value) {
      bytes += key.size() + value.size();
      return true;
    }));
    return bytes;
  }
  void count_bytes_to(std::uint32_t id) {
    world.hooks().on_send = [this, id](std::uint64_t, std::uint32_t, std::uint32_t to, const Message& m) {
      if (to == id) sent[m.kind()] += encode_message(world.group().engine().descriptor, m).size();
    };
  }
  // Whether the replica gets there, and all that was sent to it is at most three times `missing`.
  void expect_cheap_catch_up(std::uint32_t id, std::size_t missing) {
    const SequenceNumber goal = world.host(leader).status().executed;
    BOOST_TEST(
        world.run_until([&] { return world.host(id).is_up() && world.host(id).status().executed >= goal; }, 300'000));
    std::size_t total = 0;
    for (const auto& [kind, bytes] : sent) {
      BOOST_TEST_MESSAGE("  " << name_of(kind) << ' ' << bytes);
      total += bytes;
    }
    BOOST_TEST_MESSAGE(total << " bytes for " << missing << " at " << world.now_ms() << " ms");
    BOOST_TEST(total <= 3 * missing);
  }
  void return_over(std::uint64_t kbit_per_s) {
    fault::inject(world, fault::ThinLink{ReplicaId(late), kbit_per_s});
    count_bytes_to(late);
    world.host(late).restart();
  }

  Cluster world;
  std::uint32_t replicas, leader = 0, late = 0;
  std::uint64_t requests = 0, sold = 0;
  std::map<MessageKind, std::size_t> sent;
};

BOOST_AUTO_TEST_SUITE(catch_up)

// With a window of 32 slots the replica fetches the state. With 128, Raft's leader still has the entries in memory.
BOOST_AUTO_TEST_CASE(catching_up_costs_at_most_three_times_what_is_missing) {
  struct Case {
    std::uint64_t window, snapshot_lag, kbit_per_s;
    int slots, bundle;
  };
  for (const std::string_view engine : {"pbft", "raft"}) {
    for (const Case& c : {Case{128, 128, 256, 60, 32}, Case{128, 128, 128, 12, 256}, Case{128, 128, 8000, 60, 32},
                          Case{32, 256, 256, 80, 64}, Case{32, 32, 256, 80, 64}, Case{32, 32, 8000, 80, 64}}) {
      BOOST_TEST_CONTEXT(options_for(engine, 4).engine << ", window " << c.window << ", " << c.kbit_per_s) {
        ClusterOptions options = options_for(engine, c.window);
        options.snapshot_lag = c.snapshot_lag;
        Group group(options);
        group.world.host(group.late).crash();
        group.sell(c.slots, c.bundle);
        group.settle();
        BOOST_REQUIRE(group.world.host(group.leader).status().executed.value > static_cast<std::uint64_t>(c.slots));
        group.return_over(c.kbit_per_s);
        const bool fetches = c.window == 32 && (engine == "pbft" || c.snapshot_lag == 32);
        group.expect_cheap_catch_up(group.late, group.bytes_in(group.leader, fetches ? Table::leaves : Table::archive));
        BOOST_TEST(group.sent.contains(MessageKind::state_answer) == fetches);
      }
    }
  }
}

BOOST_AUTO_TEST_CASE(the_same_holds_while_the_group_keeps_working) {
  for (const std::string_view engine : {"pbft", "raft"}) {
    Group group(options_for(engine, 256));
    group.world.host(group.late).crash();
    group.sell(60, 32);
    group.return_over(512);
    for (int slot = 0; slot < 60; ++slot) {
      group.sell(1, 32);
      group.world.run_for(150);
    }
    BOOST_TEST(group.world.host(group.late).status().executed.value + 4 >=
               group.world.host(group.leader).status().executed.value);
    group.expect_cheap_catch_up(group.late, group.bytes_in(group.leader, Table::archive));
  }
}

BOOST_AUTO_TEST_CASE(the_same_holds_for_a_learner) {
  for (const std::string_view engine : {"pbft", "raft"}) {
    ClusterOptions options = options_for(engine, 128);
    options.may_change = true;
    options.spare_hosts = 1;
    Group group(options);
    const std::uint32_t newcomer = options.replicas;
    group.sell(60, 64);
    fault::inject(group.world, fault::ThinLink{ReplicaId(newcomer), 256});
    group.count_bytes_to(newcomer);
    Change change;
    change.add = {newcomer};
    group.world.group_changes().start(change);
    group.expect_cheap_catch_up(newcomer, group.bytes_in(group.leader, Table::archive));
  }
}

// Only a leader that got the follower's acknowledgements can know.
BOOST_AUTO_TEST_CASE(a_raft_follower_that_was_rolled_back_is_refused_or_catches_up) {
  for (const bool leader_restarts : {false, true}) {
    Group group(options_for("raft", 32));
    Cluster& world = group.world;
    fault::inject(world, fault::RollBack{ReplicaId(group.late), 500});
    group.sell(5, 1);
    world.run_for(300);
    testing::keep_from(world, group.late);
    world.run_for(100);
    BOOST_REQUIRE(world.host(group.late).status().executed < world.host(group.leader).status().executed);
    if (leader_restarts) {
      world.host(group.leader).crash();
      world.host(group.leader).restart();
    }
    world.network().heal();
    for (int ms = 0; ms < 5000; ++ms) {  // also between the refusal and the tick that stops the replica
      world.run_for(1);
      BOOST_REQUIRE(world.violation().empty(), world.violation());
    }
    BOOST_REQUIRE(world.host(group.late).condition().is_lost == !leader_restarts);
    if (leader_restarts)
      BOOST_TEST(world.host(group.late).status().executed == world.host(group.leader).status().executed);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::sim::catch_up_test
