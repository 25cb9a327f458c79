// Retransmission driven by state, relays, catch-up and the request timers (OSDI '99, sections 4.4 and 5;
// docs/design/recovery.md).
#include <boost/test/unit_test.hpp>

#include "pbft/limits.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/engine_rig.hpp"

namespace breakwater::testing {
namespace {

std::shared_ptr<Status> status_of(std::uint32_t from, std::uint64_t view = 0) {
  auto status = std::make_shared<Status>(ReplicaId(from));
  status->view = ViewNumber(view);
  return status;
}

bool promises(const Outbound& outbound, ReplicaId self) {
  const auto* statement = dynamic_cast<const StatementMessage*>(outbound.message.get());
  return statement != nullptr && statement->sender() == self;
}

BOOST_AUTO_TEST_SUITE(retransmission)

// A loop takes many messages before it syncs once. A status among them asks for votes that are not durable yet.
BOOST_AUTO_TEST_CASE(a_vote_asked_for_in_the_round_that_made_it_waits_for_its_transaction) {
  EngineRig rig(1);
  const BatchPtr b = rig.batch(1);
  rig.clear();
  rig.one_round = true;
  rig.step(rig.pre_prepare(0, 1, b));
  rig.step(rig.prepare(2, 0, 1, b->digest));
  rig.step(status_of(0));
  rig.perform();
  BOOST_TEST(rig.sent_of<Prepare>().size() == 3u);  // includes the other backup's prepare
  BOOST_TEST(rig.sent_of<Commit>().size() == 2u);
  for (const Outbound& outbound : rig.sent) {
    if (promises(outbound, ReplicaId(1))) BOOST_TEST(outbound.after.has_value());
  }
}

BOOST_AUTO_TEST_CASE(a_view_change_asked_for_in_its_round_waits_for_its_transaction) {
  EngineRig rig(1);
  rig.clear();
  rig.one_round = true;
  // f+1 left: this replica joins, and as primary of view 1 makes the new view.
  rig.step_all({rig.view_change(2, 1), rig.view_change(3, 1)});
  const auto request = status_of(0, 0);
  request->window = 4096;
  rig.step(request);
  rig.perform();
  BOOST_TEST(rig.sent_of<NewView>().size() == 1u);  // at the end of the round
  for (const Outbound& outbound : rig.sent) {
    if (promises(outbound, ReplicaId(1))) BOOST_TEST(outbound.after.has_value());
  }
}

// A liar may send its vote to every replica except that peer.
BOOST_AUTO_TEST_CASE(votes_of_others_are_passed_on_to_a_peer_that_lacks_them) {
  const auto speakers = [](const auto& messages) {
    std::set<std::uint32_t> ids;
    for (const auto& message : messages) ids.insert(message->sender().value);
    return ids;
  };
  using Ids = std::set<std::uint32_t>;
  EngineRig rig(1);
  const BatchPtr b = rig.batch(1);
  rig.step(rig.pre_prepare(0, 1, b));
  rig.step(rig.prepare(3, 0, 1, b->digest));
  rig.clear();
  rig.step(status_of(0));
  BOOST_TEST(speakers(rig.sent_of<Prepare>()) == (Ids{1, 3}));

  for (std::uint64_t n = 1; n <= 8; ++n) rig.decide(0, n, n == 1 ? b : rig.batch(n));
  const SequenceNumber last(8);
  for (const std::uint32_t voter : {2u, 3u}) rig.step(rig.checkpoint(voter, 8, rig.root_of(last)));
  BOOST_REQUIRE(rig.engine->status().stable_checkpoint == last);
  const auto executed = status_of(0);
  executed->decided = last;
  rig.clear();
  rig.step(executed);
  BOOST_REQUIRE(rig.sent_of<StableCheckpoint>().size() == 1u);
  BOOST_TEST(is_stable_certificate(rig.sent_of<StableCheckpoint>().front()->votes, rig.config));
  // A peer that still needs slots gets them, unless they are gone from the archive.
  const auto behind = status_of(0);
  behind->decided = SequenceNumber(2);
  for (const std::uint64_t first : {3u, 4u}) {
    rig.engine->persisted({{}, SequenceNumber(first)});
    rig.clear();
    rig.step(behind);
    BOOST_TEST(speakers(rig.sent_of<Checkpoint>()) == Ids{1});
    BOOST_TEST(rig.sent_of<StableCheckpoint>().size() == (first == 3 ? 0u : 1u));
  }
  behind->decided = SequenceNumber(6);
  behind->fetching = true;  // perhaps it fetches an older checkpoint
  rig.clear();
  rig.step(behind);
  BOOST_TEST(rig.sent_of<StableCheckpoint>().size() == 1u);

  // The view-changes of others are passed on only when the new primary has lacked them for a long time.
  rig.step_all({rig.view_change(3, 2), rig.view_change(0, 2)});
  const auto primary = status_of(2, 2);
  primary->view_changing = true;
  primary->view_changes = {ReplicaId(0)};
  rig.clear();
  rig.step(primary);
  BOOST_TEST(speakers(rig.sent_of<ViewChange>()) == Ids{1});
  rig.tick(rig.config.view_change_timeout_ticks / 2);
  rig.clear();
  rig.step(primary);
  BOOST_TEST(speakers(rig.sent_of<ViewChange>()) == (Ids{1, 3}));
}

// The peer's statuses show that it lacks the proposal. Only their echo shows whether it is lost.
BOOST_AUTO_TEST_CASE(nothing_is_sent_again_while_it_may_be_under_way) {
  EngineRig rig(0);
  const auto last_status = [&] { return rig.sent_of<Status>().back()->number; };
  const auto proposals_after = [&](std::uint64_t echo) {
    rig.tick(rig.config.status_interval_ticks + 1);
    const auto lacking = status_of(1);
    lacking->echo = echo;
    rig.step(lacking);
    return rig.sent_of<PrePrepare>().size();
  };
  const std::uint64_t before = last_status();
  rig.submit(rig.request(7, 1));
  BOOST_TEST(proposals_after(before) == 1u);
  BOOST_TEST(proposals_after(before) == 1u);
  const std::uint64_t after = last_status();
  BOOST_TEST(proposals_after(after) == 2u);
  BOOST_TEST(proposals_after(after + 1) == 2u);  // this status left before the second copy
  BOOST_TEST(proposals_after(last_status()) == 3u);
}

// The only donor of a state may be a liar that sends one leaf a second.
BOOST_AUTO_TEST_CASE(a_replica_asks_for_slots_during_a_fetch_only_if_one_has_failed) {
  EngineRig rig(1);
  for (const std::uint32_t id : {0, 2, 3}) rig.step(rig.checkpoint(id, 64, rig.root_of(SequenceNumber(64))));
  const auto asks_for_slots = [&] {
    const auto ahead = status_of(2);
    ahead->decided = SequenceNumber(64);
    rig.step(ahead);
    rig.clear();
    rig.tick(50);
    return std::ranges::any_of(rig.sent_of<Status>(), [](const auto& m) { return m->fetching && m->window > 0; });
  };
  BOOST_TEST(!asks_for_slots());
  rig.engine->fetched(SequenceNumber(64), false);
  rig.tick(50);
  BOOST_TEST(asks_for_slots());
}

BOOST_AUTO_TEST_CASE(a_small_status_buys_little) {
  EngineRig rig(1);
  auto greedy = status_of(2);
  greedy->window = UINT32_MAX;
  constexpr std::size_t kBatchBytes = 70'000;
  for (std::uint64_t n = 1; n <= 32; ++n) {
    const BatchPtr b = make_batch(AgreedTime(rig.now_us), {rig.request(1, n, std::string(kBatchBytes, 'x'))});
    for (int i = 0; i < 20; ++i) greedy->wanted_batches.push_back(b->digest);
    rig.step(rig.pre_prepare(0, n, b));
  }
  rig.clear();
  rig.step(greedy);
  const std::size_t served = rig.sent_of<BatchBody>().size();
  BOOST_TEST(served > 0);
  BOOST_TEST(served <= kMaxWindowBytes / kBatchBytes + 1);
  for (int i = 0; i < 100; ++i) rig.step(greedy);
  BOOST_TEST(rig.sent_of<BatchBody>().size() * kBatchBytes <= kMaxWindowBytes + DonorQuota::kBytesPerTick);
}

BOOST_AUTO_TEST_CASE(a_waiting_request_is_relayed_three_more_times_before_its_timer_expires) {
  EngineRig rig(1);
  rig.submit(rig.request(7, 1));
  BOOST_TEST(rig.sent_of<RelayedRequest>().size() == 1u);
  rig.tick(rig.config.view_change_timeout_ticks - 1);
  BOOST_TEST(rig.sent_of<RelayedRequest>().size() == 4u);
  BOOST_TEST(rig.sent_of<ViewChange>().empty());
}

// A lying primary sends a proposal to only some backups. Their votes carry its signature, and they have the batch.
BOOST_AUTO_TEST_CASE(a_missing_proposal_is_fetched_from_other_backups) {
  EngineRig rig(1);
  const BatchPtr withheld = rig.batch(1);
  const std::uint64_t pause = rig.config.status_interval_ticks;
  rig.step(rig.prepare(2, 0, 1, withheld->digest));
  rig.tick(2 * pause);
  BOOST_TEST(rig.sent_of<Status>().back()->wanted_batches == std::vector<Digest>{withheld->digest});
  rig.step(std::make_shared<BatchBody>(ReplicaId(2), withheld));
  BOOST_TEST(rig.sent_of<Prepare>().size() == 1u);
  // The primary's own copy arrives late, and changes nothing.
  rig.clear();
  rig.step(rig.pre_prepare(0, 1, withheld));
  rig.tick(pause);
  BOOST_TEST(rig.was_rejected(RejectReason::duplicate));
  BOOST_TEST(rig.sent_of<Status>().back()->wanted_batches.empty());
}

// A primary that lost its memory hears of its own old proposals. It must not mistake them for its next proposals.
BOOST_AUTO_TEST_CASE(a_primary_takes_no_proposal_from_others) {
  EngineRig rig(0);
  const BatchPtr earlier = rig.batch(1);
  rig.step(rig.prepare(2, 0, 1, earlier->digest));
  rig.tick(2 * rig.config.status_interval_ticks);
  BOOST_TEST(rig.sent_of<Status>().back()->wanted_batches.empty());
  rig.step(std::make_shared<BatchBody>(ReplicaId(2), earlier));
  rig.submit(rig.request(7, 1));
  BOOST_TEST(rig.sent_of<PrePrepare>().size() == 1u);
}

// Nobody retransmits a null request: it appears only in the new-view.
BOOST_AUTO_TEST_CASE(a_new_view_is_voted_on_after_its_state_was_fetched) {
  EngineRig rig(3);
  const SequenceNumber stable(64);
  ViewChange::Body body;
  body.stable_checkpoint = rig.certificate(StatementKind::checkpoint, {0, 1, 2}, 0, 64, rig.root_of(stable));
  body.prepared.push_back(rig.prepared(0, 66, rig.batch(1)->digest, {1, 2}));
  std::vector<ViewChangePtr> view_changes;
  for (const std::uint32_t id : {0, 1, 2}) view_changes.push_back(rig.view_change(id, 1, 64, body));
  rig.step(rig.honest_new_view(1, view_changes));
  BOOST_TEST(rig.sent_of<Prepare>().empty());
  rig.engine->fetched(stable, true);
  rig.perform();
  rig.engine->installed(true);
  rig.perform();
  BOOST_REQUIRE(rig.sent_of<Prepare>().size() == 1u);
  BOOST_TEST(rig.sent_of<Prepare>().front()->sequence().value == 65u);
}

BOOST_AUTO_TEST_CASE(a_stable_certificate_counts_whatever_else_its_signers_said) {
  EngineRig rig(1);
  const Digest root = rig.root_of(SequenceNumber(64));
  const auto stable_after = [&](const std::vector<std::uint32_t>& signers) {
    const Certificate votes = rig.certificate(StatementKind::checkpoint, signers, 0, 64, root);
    rig.step(std::make_shared<StableCheckpoint>(ReplicaId(0), votes));
    return rig.engine->status().stable_checkpoint.value;
  };
  rig.step(rig.checkpoint(3, 8'000'000, root));
  BOOST_TEST(stable_after({0, 3}) == 0u);
  BOOST_TEST(stable_after({0, 3, 3}) == 0u);
  BOOST_TEST(stable_after({0, 2, 3}) == 64u);
}

BOOST_AUTO_TEST_CASE(a_checkpoint_that_is_not_stable_is_fetched_if_a_weak_quorum_signed_it) {
  for (const bool second_agrees : {false, true}) {
    EngineRig rig(1);
    const SequenceNumber stable(64), later(72);
    for (const std::uint32_t id : {0, 2, 3}) rig.step(rig.checkpoint(id, 64, rig.root_of(stable)));
    rig.step(rig.checkpoint(3, 72, rig.root_of(later)));
    rig.step(rig.checkpoint(2, 72, rig.root_of(second_agrees ? later : stable)));
    rig.engine->fetched(stable, false);
    rig.tick(50);
    rig.engine->fetched(later, true);
    BOOST_REQUIRE(rig.engine->finish_round().install.has_value() == second_agrees);
    if (!second_agrees) continue;
    rig.engine->installed(true);
    BOOST_TEST(rig.engine->status().stable_checkpoint.value == 72u);
  }
}

// A lying primary gave its new-view to one replica alone, which had not asked for that view.
BOOST_AUTO_TEST_CASE(a_peer_that_entered_the_view_counts_for_its_timer) {
  EngineRig rig(2);
  rig.step(rig.pre_prepare(0, 1, rig.batch(1)));
  rig.step(rig.pre_prepare(0, 1, rig.batch(2)));
  rig.step(rig.view_change(3, 1));
  rig.tick(4 * rig.config.view_change_timeout_ticks);
  BOOST_REQUIRE(rig.engine->status().view.value == 1u);
  rig.step(status_of(0, 1));
  rig.tick(4 * rig.config.view_change_timeout_ticks);
  BOOST_TEST(rig.engine->status().view.value == 2u);
}

BOOST_AUTO_TEST_CASE(votes_inside_the_window_also_name_a_checkpoint_to_fetch) {
  EngineRig rig(1);
  const SequenceNumber stable(rig.config.checkpoint_interval), later(2 * stable.value);
  for (const std::uint32_t id : {0, 2, 3}) rig.step(rig.checkpoint(id, stable.value, rig.root_of(stable)));
  for (const std::uint32_t id : {2, 3}) rig.step(rig.checkpoint(id, later.value, rig.root_of(later)));
  const auto wait_in_vain = [&] {
    const auto ahead = std::make_shared<Status>(ReplicaId(2));
    ahead->decided = later;
    for (int i = 0; i < 600; ++i) {
      rig.step(ahead);
      rig.tick();
    }
  };
  wait_in_vain();
  rig.engine->fetched(stable, false);
  wait_in_vain();
  rig.engine->fetched(later, true);
  BOOST_TEST(rig.engine->finish_round().install.has_value());
}

BOOST_AUTO_TEST_CASE(each_checkpoint_with_a_weak_quorum_is_tried_in_turn) {
  EngineRig rig(1);
  for (const std::uint32_t id : {0, 2, 3}) rig.step(rig.checkpoint(id, 64, rig.root_of(SequenceNumber(64))));
  for (const std::uint64_t n : {80, 72}) {
    for (const std::uint32_t id : {2, 3}) rig.step(rig.checkpoint(id, n, rig.root_of(SequenceNumber(n))));
  }
  for (const std::uint64_t n : {64, 72, 80, 64}) {
    rig.engine->fetched(SequenceNumber(n), false);
    rig.tick(50);
  }
  rig.engine->fetched(SequenceNumber(72), true);
  BOOST_TEST(rig.engine->finish_round().install.has_value());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::testing
