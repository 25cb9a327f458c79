// Directed scenarios for the mutants of budgets and links. Each plays one attack on the real nodes and clients.
#include <boost/test/unit_test.hpp>

#include "lab/fault/fault.hpp"
#include "lab/sim/network/transports.hpp"
#include "lab/sim/run.hpp"
#include "net/transport/link_watch.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::attack_test {
namespace {

using namespace sim;

ClusterOptions group_of(std::string_view engine, std::map<std::uint32_t, std::string> byzantine = {}) {
  ClusterOptions options;
  options.engine = engine;
  options.replicas = engine == "raft" ? 3 : 4;
  options.byzantine = std::move(byzantine);
  return options;
}

// A group with its oracles, in which desk 1 has connected and booked.
struct Group : Run {
  explicit Group(const ClusterOptions& options) : Run(options, false, nullptr) {
    world().clients().submit(0, booking::Open{"V", "A", 20, {}});
    BOOST_REQUIRE(!await_answers().has_value());
    books_within(5000);
  }

  void books_within(std::uint64_t ms) {
    const std::string name = std::to_string(world().clients().submissions());
    world().clients().submit(1, booking::Reserve{{{"V"}, std::nullopt, "A"}, name});
    const std::uint64_t end = world().now_ms() + ms;
    while (!world().all_answered() && world().now_ms() < end && advance(world().now_ms() + kTickMs)) {
    }
    if (violation()) BOOST_ERROR("violated: " << violation()->property << ": " << violation()->detail);
    else if (!world().all_answered()) BOOST_ERROR("violated: liveness");
  }

  void repeat(std::uint64_t every_ms, std::uint64_t for_ms, const std::function<void()>& attack) {
    for (const std::uint64_t end = world().now_ms() + for_ms; world().now_ms() < end;) {
      attack();
      if (!advance(world().now_ms() + every_ms)) return;
    }
  }

  std::uint64_t count(const char* event) {
    const FaultCounts& counts = world().faults().counts();
    return counts.contains(event) ? counts.at(event) : 0;
  }
};

BOOST_AUTO_TEST_SUITE(directed)

// A backup sends every client garbage without end.
BOOST_AUTO_TEST_CASE(client_reads_all) {
  Group group(group_of("pbft", {{3, ""}}));
  const Frame garbage = make_frame(Bytes(1 << 20, 0xab));
  group.repeat(kTickMs, 5000, [&] {
    for (const auto& connection : group.world().host(3).host()->listener->client_connections()) {
      for (int i = 0; i < 4; ++i) group.world().network().send({connection, &connection->down}, garbage);
    }
  });
  group.books_within(100);
  BOOST_TEST(group.count("flooder-disconnected") > 0u);
}

// Two desks give the leader short requests, and the other replicas long ones with the same numbers.
BOOST_AUTO_TEST_CASE(relays_unbounded) {
  for (const std::string_view engine : {"pbft", "raft"}) {
    Group group(group_of(engine));
    sim::Clients& clients = group.world().clients();
    const std::vector<Bytes> long_commands(15, Bytes(kMaxCommandBytes, 0xff));
    std::uint64_t number = 0;
    group.repeat(50, 5000, [&] {
      for (int i = 0; i < 8; ++i) {
        ++number;
        for (const std::uint32_t desk : {kDesks + 1, kDesks + 2}) {
          const RequestPtr short_one = clients.make_signed_request(desk, number, Bytes{0xff});
          const RequestPtr long_one = clients.make_signed_request(desk, number, long_commands);
          for (std::uint32_t id = 0; id < group.world().options().replicas; ++id)
            clients.send_request(is_leading(group.world().host(id).status().role) ? short_one : long_one,
                                 ReplicaId(id));
        }
      }
    });
    group.books_within(1000);
  }
}

// Connections stay open and carry nothing, as behind a proxy that has forgotten them.
BOOST_AUTO_TEST_CASE(stalled_link_kept) {
  constexpr std::chrono::milliseconds kFirstReplacement =
      LinkWatch::kFirstPingAfter + LinkWatch::kFewestPings * LinkWatch::kPingInterval;
  for (const std::string_view engine : {"pbft", "raft"}) {
    using enum fault::Stall::Which;
    for (const auto which : {between_replicas, of_clients, all}) {
      Group group(group_of(engine));
      fault::inject(group.world(), fault::Stall{which});
      group.books_within(2 * kFirstReplacement.count());
      BOOST_TEST(group.count("frame-stalled") > 0u);
    }
  }
}

// No mutant: a frame with other settings was once dropped before any bucket.
BOOST_AUTO_TEST_CASE(frames_with_other_settings_are_charged) {
  Group group(group_of("pbft", {{3, ""}}));
  VirtualReplicaTransport& liar = *group.world().host(3).host()->listener;
  const Frame frame = make_frame(Bytes(4 << 20, 0xab), liar.config().settings_checksum + 1);
  group.repeat(kTickMs, 2000, [&] { liar.send_frame(ReplicaId(0), frame); });
  group.books_within(100);
  BOOST_TEST(group.world().host(0).rejected(RejectReason::wrong_cluster) > 0u);
  BOOST_TEST(group.count("flooder-disconnected") == 1u);
}

// No mutant: a learner once dropped the frames that it had no use for, at no charge.
BOOST_AUTO_TEST_CASE(a_learner_has_a_budget) {
  ClusterOptions options = group_of("pbft", {{3, ""}});
  options.may_change = true;
  options.spare_hosts = 1;
  Group group(options);
  group.world().group_changes().start({.add = {4}, .stops_before = ChangePhase::reconfigure});
  group.advance(2000);

  const Frame garbage =
      make_frame(Bytes(4 << 20, 0xab), group.world().host(3).host()->listener->config().settings_checksum);
  group.repeat(kTickMs, 2000, [&] {
    for (const auto& connection : group.world().host(3).host()->listener->client_connections()) {
      if (connection->down.to == &group.world().host(4))
        group.world().network().send({connection, &connection->down}, garbage);
    }
  });
  group.books_within(100);
  BOOST_TEST(group.world().host(4).rejected(RejectReason::throttled) > 0u);
  BOOST_TEST(group.count("flooder-disconnected") > 0u);
}

// No mutant: an idle group, and a replica that was suspended, replace no connection that works.
BOOST_AUTO_TEST_CASE(links_that_answer_are_kept) {
  Group group(group_of("pbft"));
  group.advance(30'000);
  for (std::uint32_t id = 0; id < 4; ++id) fault::inject(group.world(), fault::Pause{ReplicaId(id), 2500});
  group.advance(40'000);
  BOOST_TEST(group.count("link-replaced") == 0u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::attack_test
