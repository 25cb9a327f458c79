// The directed scenarios for the mutants of configurations.
#include "lab/fault/fault.hpp"
#include "lab/sim/cluster/rosters.hpp"
#include "tests/support/filters.hpp"
#include "tests/support/reconfig_cluster.hpp"

namespace breakwater::testing::chain_test {

// A desk that has been away since the first configuration.
constexpr std::uint32_t kLateDesk = 9;

BOOST_AUTO_TEST_SUITE(directed)

BOOST_AUTO_TEST_CASE(void_slot_delivered) {
  ReconfigCluster world(changing("pbft"));
  const Reconfigure reconfigure = world.prepare({});
  world.decide_in_reverse([&] { world.clients().submit_to_group(0, reconfigure); }, [&] { world.reserve(1); });
  world.check_safe_and_live();
}

// One liar signs another end, and shows it to a client that was away.
BOOST_AUTO_TEST_CASE(begins_uncertified) {
  ReconfigCluster world(changing("pbft", 3));
  world.changes({});
  world.clients().chain_of(kLateDesk);
  fault::inject(world, fault::LeakKeys{});
  world.check_safe_and_live();
}

// The liar shows a late member the genuine certificate, with a configuration of its own.
BOOST_AUTO_TEST_CASE(end_vote_unnamed) {
  ReconfigCluster world(changing("pbft", 3));
  const Reconfigure reconfigure = world.prepare({});
  testing::keep_from(world, 2);
  world.ask_group(reconfigure);
  world.soon([&] { return world.configurations() == 2; });
  Reconfiguration reconfiguration = world.group().history().reconfigurations().at(0);
  reconfiguration.next.first = ReplicaId(3);
  world.network().inject(ReplicaId(3), ReplicaId(2),
                         std::make_shared<ChainMessage>(ReplicaId(3), ChainResponse{{reconfiguration}}));
  world.run_for(10);
  world.check_safe_and_live();
}

// A thief breaks into the hosts that have left, and ends their configuration once more.
BOOST_AUTO_TEST_CASE(old_keys_kept) {
  ReconfigCluster world(changing("pbft"));
  const Reconfigure reconfigure = world.prepare({.add = {4, 5, 6}, .remove = {0, 1, 2}});
  world.network().filter(
      [](ReplicaId, ReplicaId, const Message& m) { return chain_body<ChainResponse>(m) == nullptr; });
  world.ask_group(reconfigure);
  world.run_for(200);
  world.clients().chain_of(kLateDesk);
  fault::inject(world, fault::LeakKeys{});
  world.run_for(10);  // until the desk has acted on what it was shown
  if (!world.oracles.violation() || world.oracles.violated_properties().contains("one-successor"))
    world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(sessions_end_too) {
  ReconfigCluster world(changing("pbft"));
  const std::size_t sale = world.reserve(1);
  world.settles();
  world.changes({});
  world.send_to_members(world.clients().submission(sale).request);
  world.run_for(200);
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(journal_reused) {
  ReconfigCluster world(changing("raft"));
  world.changes({.add = {3}, .engine = "pbft"});
  world.check_safe_and_live();
}

// Two of three newcomers never get ready. Then one founder fails, which both configurations should survive.
BOOST_AUTO_TEST_CASE(unready_counted) {
  ReconfigCluster world(changing("pbft"));
  const sim::Operator& active_operator = world.group_changes().start({.add = {4, 5, 6}, .attempts = 1});
  world.run_for(10);
  world.host(5).crash();
  world.host(6).crash();
  world.run_for(1000);
  world.ask_group(active_operator.reconfigure(), sim::kSecondOperator);
  world.run_for(500);
  world.host(3).crash();
  world.check_safe_and_live();
}

// The reconfigure command comes long after the readiness check, and the newcomers are gone.
BOOST_AUTO_TEST_CASE(readiness_lasts) {
  ReconfigCluster world(changing("pbft"));
  const Reconfigure reconfigure = world.prepare({.add = {4, 5}, .remove = {2, 3}});
  world.host(4).crash();
  world.host(5).crash();
  world.run_for(2 * kReadinessLifetimeUs / 1000);
  world.ask_group(reconfigure);
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(ready_for_any_rules) {
  ReconfigCluster world(changing("pbft"));
  for (const std::uint32_t host : {0u, 1u})
    world.host(host).condition().latest_protocol_version = kLatestProtocolVersion + 1;
  world.work_on({.protocol_version = kLatestProtocolVersion + 1});
  world.check_safe_and_live();
}

// The operator is told that the configuration has ended. The next command in the slot must not undo that.
BOOST_AUTO_TEST_CASE(plans_after_the_end) {
  ReconfigCluster world(changing("pbft"));
  const Reconfigure reconfigure = world.prepare({});
  const std::vector<Bytes> commands{encode(GroupCommand(reconfigure)),
                                    encode(GroupCommand(Approve{DropPlan{reconfigure.plan}}))};
  world.send_to_members(world.clients().make_signed_request(sim::kSecondOperator, 1, commands));
  world.run_for(200);
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(one_operator_enough) {
  sim::ClusterOptions options = changing("pbft");
  options.operators_needed = 2;
  ReconfigCluster world(options);
  world.ask_group(Approve{AddClient{"accomplice", ClientRole::operator_role, SecretKeys::random().public_keys()}});
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(old_client_key_counts) {
  ReconfigCluster world(changing("pbft"));
  const Approve revocation{RevokeClient{sim::client_name(ClientId(5))}};
  world.decide_in_reverse([&] { world.clients().submit_to_group(0, revocation); }, [&] { world.reserve(5); });
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(learner_believes) {
  sim::ClusterOptions options = changing("pbft", 0);
  options.falsifies_chain = true;
  options.max_lag = 100'000;  // so that the liar's checkpoints do not distract the learner from its slots
  ReconfigCluster world(options);
  const sim::Operator& active_operator = world.group_changes().start({.add = {4, 5, 6}});
  world.soon([&] { return active_operator.is_done() || world.oracles.violation(); });
  world.check_safe_and_live();
}

// The members push the commits of a void slot to a newcomer before those of the last slot.
BOOST_AUTO_TEST_CASE(learner_runs_ahead) {
  ReconfigCluster world(changing("pbft"));
  const Reconfigure reconfigure = world.prepare({.add = {4}});
  world.decide_in_reverse([&] { world.clients().submit_to_group(0, reconfigure); }, [&] { world.reserve(1); });

  // The newcomer gets the last slot before any certificate can tell it that this is the last.
  world.network().filter([](ReplicaId, ReplicaId, const Message& m) { return chain_body<EndVote>(m) == nullptr; });
  BOOST_TEST(world.soon([&] { return world.host(4).replica().group().end().has_value(); }));
  world.check_safe_and_live();
}

// All members leave, and the newcomers have not got the last slot yet.
BOOST_AUTO_TEST_CASE(leaves_at_once) {
  ReconfigCluster world(changing("pbft"));
  const Reconfigure reconfigure = world.prepare({.add = {4, 5, 6, 7}, .remove = {0, 1, 2, 3}});
  testing::keep_within(world, {{0, 1, 2, 3}, {4, 5, 6, 7}});
  world.ask_group(reconfigure);
  world.run_for(500);
  world.check_safe_and_live();
}

// The leader and one follower miss the end certificate, and still are a majority of their configuration.
BOOST_AUTO_TEST_CASE(reads_after_the_end) {
  ReconfigCluster world(changing("raft"));
  const std::uint32_t leader = world.leader(), follower = (leader + 1) % 3;
  const Reconfigure reconfigure = world.prepare({.add = {3, 4}, .remove = {leader, follower}});
  world.network().filter([&](ReplicaId, ReplicaId to, const Message& m) {
    return (to.value != leader && to.value != follower) || dynamic_cast<const ChainMessage*>(&m) == nullptr;
  });
  world.ask_group(reconfigure);
  world.reserve(1);
  world.settles();
  world.clients().submit(kLateDesk, booking::Show{std::nullopt, std::nullopt, std::to_string(world.last_booking())});
  world.settles();
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::chain_test
