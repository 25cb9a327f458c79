// A learner that counts the members' commits (docs/design/calls.md).
#include "core/engine/slot_assembler.hpp"
#include "crypto/batch.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/pbft_config.hpp"
#include "tests/support/reconfig_cluster.hpp"

namespace breakwater::hazards::subscription_test {

constexpr std::uint32_t kByzantine = 3, kLearner = 4;

sim::ClusterOptions far_group() {
  sim::ClusterOptions options = testing::changing("pbft", kByzantine);
  options.min_delay_ms = options.max_delay_ms = 20;
  return options;
}

// A newcomer follows the log, and the change never completes.
struct Following {
  Following() {
    world.prepare({.add = {kLearner}});
    world.run_for(500);
    BOOST_REQUIRE(is_level());
  }
  bool is_level() { return world.host(kLearner).replica().executed() == world.host(1).replica().executed(); }
  SequenceNumber next_slot() { return world.host(kLearner).replica().executed().next(); }

  SignedStatement lie(StatementKind kind, SequenceNumber n, const Digest& digest, std::uint64_t view = 0) {
    const pbft::Config config = testing::simulated_config(world, kByzantine);
    const Statement statement{kind, config.cluster, config.signatory(config.self), ViewNumber(view), n, digest};
    return {statement, world.host(kByzantine).signer().sign(statement)};
  }
  void push(MessagePtr message) {
    world.network().inject(ReplicaId(kByzantine), ReplicaId(kLearner), std::move(message));
  }
  BatchPtr other_batch(std::size_t bytes = 8) {
    return make_batch(AgreedTime(1),
                      {world.clients().make_signed_request(
                          1, 999, std::vector(1 + bytes / 8192, Bytes(std::min<std::size_t>(bytes, 8192))))});
  }

  // Returns how much later than a member the learner executes a booking.
  std::uint64_t lag_ms() {
    const SequenceNumber n = next_slot();
    world.reserve(1);
    BOOST_REQUIRE(world.soon([&] { return world.host(1).replica().executed() >= n; }));
    const std::uint64_t decided_ms = world.now_ms();
    BOOST_REQUIRE(world.soon([&] { return next_slot() > n; }));
    const std::uint64_t lag = world.now_ms() - decided_ms;
    world.settles();
    return lag;
  }

  testing::ReconfigCluster world{far_group()};
};

BOOST_FIXTURE_TEST_SUITE(subscription, Following)

BOOST_AUTO_TEST_CASE(a_learner_knows_each_slot_as_early_as_a_member) {
  for (std::uint64_t i = 0; i < 2 * kMaxPushedSlots; ++i) BOOST_REQUIRE(lag_ms() == 0u);
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(a_false_batch_and_a_false_commit_do_not_delay_it) {
  const BatchPtr batch = other_batch();
  push(std::make_shared<pbft::PrePrepare>(lie(StatementKind::pre_prepare, next_slot(), batch->digest, 7), batch));
  push(std::make_shared<pbft::Commit>(lie(StatementKind::commit, next_slot(), batch->digest, 7)));
  BOOST_TEST(lag_ms() == 0u);
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(fewer_commits_than_a_quorum_decide_nothing) {
  const SequenceNumber n = next_slot();
  world.network().filter([](ReplicaId from, ReplicaId to, const Message& m) {
    return m.kind() != MessageKind::commit || (to.value == kLearner && from.value < 2);
  });
  world.reserve(1);
  world.run_for(200);
  BOOST_TEST(next_slot() == n);
  world.check_safe_and_live();
}

BOOST_AUTO_TEST_CASE(it_asks_for_a_slot_whose_batch_was_withheld) {
  world.network().filter([](ReplicaId, ReplicaId to, const Message& m) {
    return to.value != kLearner || m.kind() != MessageKind::pre_prepare;
  });
  BOOST_TEST(lag_ms() >= 20u);
  world.network().heal();
  BOOST_TEST(lag_ms() == 0u);
}

BOOST_AUTO_TEST_CASE(members_stop_pushing_to_a_learner_that_has_left) {
  world.host(kLearner).pause(3'600'000);  // its connections stay open
  std::uint64_t batches = 0;
  world.network().filter([&](ReplicaId, ReplicaId to, const Message& m) {
    batches += to.value == kLearner && m.kind() == MessageKind::pre_prepare;
    return true;
  });
  for (std::uint64_t i = 0; i < 2 * kMaxPushedSlots; ++i) {
    world.reserve(1);
    world.settles();
  }
  BOOST_TEST(batches > 0);
  BOOST_TEST(batches <= kMaxPushedSlots);
}

BOOST_AUTO_TEST_CASE(a_liar_cannot_fill_its_memory) {
  const BatchPtr batch = other_batch(200'000);
  for (std::uint64_t ahead = 0; ahead < 2 * kMaxPushedSlots; ++ahead) {
    const SequenceNumber n = next_slot().plus(ahead);
    push(std::make_shared<pbft::PrePrepare>(lie(StatementKind::pre_prepare, n, batch->digest), batch));
    push(std::make_shared<pbft::Commit>(lie(StatementKind::commit, n, batch->digest)));
  }
  world.run_for(200);
  for (const ResourceUsage& held : world.host(kLearner).replica().status(Detail::full).held)
    BOOST_TEST(held.count <= held.bound, held.what);
  BOOST_TEST(world.host(kLearner).rejected(RejectReason::overloaded) > 0u);
  BOOST_TEST(world.host(kLearner).rejected(RejectReason::unwanted_slot) > 0u);
  BOOST_TEST(lag_ms() == 0u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::hazards::subscription_test
