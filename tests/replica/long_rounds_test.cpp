// Tests both engines when several kinds of effect meet in one round, with their causes in every order. See
// tests/core/effect_orders_test.cpp.
#include <algorithm>
#include <boost/test/unit_test.hpp>

#include "lab/fault/fault.hpp"
#include "lab/sim/cluster/cluster.hpp"
#include "node/host/hosted_engine.hpp"
#include "replica/replica.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/install_counter.hpp"

namespace breakwater::long_rounds_test {
namespace {

BOOST_AUTO_TEST_SUITE(long_rounds)

// Frames and their senders, by rank. Those of one rank keep their order.
using Inputs = std::multimap<int, std::pair<ReplicaId, Bytes>>;

// A node would let the senders take turns, so this gives the messages to the replica itself.
void step_in_one_round(const sim::Cluster& world, sim::Host& host, const Inputs& inputs) {
  const sim::GroupEngine& engine = host.engine();
  const auto authenticator =
      engine.descriptor.authenticator(host.factory(), world.group().crypto(), world.group().id());
  host.ask([&](Reconfigurator& process) {
    for (const auto& [rank, input] : inputs) {
      const auto& [from, frame] = input;
      const auto admitted =
          process.participant().admit(decode_message(engine.configuration, frame, from).value(), from);
      if (admitted) process.participant().step(authenticator->authenticate(*admitted, from));
    }
  });
}

// A replica that missed more than a log window returns while the others continue. It handles messages in long rounds,
// one kind after the other. `order` gives the order of the kinds: parts of the state, decided slots and votes.
void come_back_in_long_rounds(std::string_view engine, std::array<int, 3> order, std::uint64_t round_ms) {
  sim::ClusterOptions options;
  options.engine = engine;
  options.whole_rounds = true;
  options.snapshot_lag = 8;
  options.seed = round_ms;
  if (engine == "raft") options.replicas = 3;
  const std::uint32_t away = options.replicas - 1;
  sim::Cluster world(options);
  testing::InstallCounter installs;
  const auto book = [&](std::uint64_t booking) {
    world.clients().submit(static_cast<std::uint32_t>(1 + booking % 16),
                           booking::Reserve{{{"V"}, std::nullopt, "A"}, std::to_string(booking)});
  };
  world.clients().submit(0, booking::Open{"V", "A", 500, {}});
  BOOST_REQUIRE(world.run_until([&] { return world.all_answered(); }, 10'000));
  world.host(away).crash();
  std::uint64_t booking = 1;
  for (; booking <= 240; ++booking) {  // so many that slots do not bring it back while a first fetch is repeated
    book(booking);
    BOOST_REQUIRE(world.run_until([&] { return world.all_answered(); }, 10'000));
  }
  world.host(away).restart();
  world.host(away).replica().add_observer(installs);

  Inputs held;
  world.network().filter([&](ReplicaId from, ReplicaId to, const Message& message) {
    if (to.value != away) return true;
    const std::string_view name = message.name();
    const int rank = order[name == "state-answer" ? 0 : name == "decided-slot" || name == "committed-slot" ? 1 : 2];
    held.emplace(rank, std::pair(from, encode_message(world.group().engine().descriptor, message)));
    return false;
  });
  for (int rounds = 0; rounds < 60; ++rounds) {
    for (int i = 0; i < 3; ++i) book(booking++);
    fault::inject(world, fault::Pause{ReplicaId(away), round_ms});
    world.run_for(round_ms - 1);
    step_in_one_round(world, world.host(away), std::exchange(held, {}));
    world.run_for(3);
  }
  world.network().heal();

  const auto is_settled = [&] {
    return world.all_answered() && world.host(away).replica().executed() == world.host(0).replica().executed();
  };
  BOOST_TEST(world.run_until(is_settled, 60'000));
  BOOST_TEST(world.host(away).replica().state_digest() == world.host(0).replica().state_digest());
  BOOST_TEST(installs.count > 0);
  BOOST_TEST(world.violation() == "");
  world.host(away).crash();
  BOOST_TEST(world.host(away).try_restart());
}

BOOST_AUTO_TEST_CASE(a_replica_that_returns_bears_every_order_of_inputs_in_a_round) {
  for (const std::string_view engine : {"pbft", "raft"}) {
    for (const std::uint64_t round_ms : {10, 35, 80}) {
      std::array<int, 3> order{0, 1, 2};
      do {
        BOOST_TEST_CONTEXT((engine == "raft" ? "raft, " : "pbft, ")
                           << order[0] << order[1] << order[2] << ", rounds of " << round_ms << " ms") {
          come_back_in_long_rounds(engine, order, round_ms);
        }
      } while (std::ranges::next_permutation(order).found);
    }
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::long_rounds_test
