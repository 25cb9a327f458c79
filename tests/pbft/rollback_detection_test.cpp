// The rollback check: after a restart a replica signs nothing until its peers have returned what it signed
// (docs/design/recovery.md).
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"
#include "tests/support/engine_rig.hpp"

namespace breakwater {
namespace {

using namespace pbft;
using testing::EngineRig;

Certificate stable_at(const EngineRig& rig, std::uint64_t n, const std::vector<std::uint32_t>& signers = {0, 1, 3}) {
  return rig.certificate(StatementKind::checkpoint, signers, 0, n, rig.root_of(SequenceNumber(n)));
}

// Tells the replica of the slots up to `last`, which the others decided without it.
void follow(EngineRig& rig, std::uint64_t last) {
  for (std::uint64_t n = rig.engine->status().executed.value + 1; n <= last; ++n) {
    const BatchPtr batch = rig.batch(n);
    const Certificate commits = rig.certificate(StatementKind::commit, {0, 1, 3}, 0, n, batch->digest);
    rig.step(std::make_shared<DecidedSlot>(ReplicaId(0), commits, batch));
    if (n % 8 != 0) continue;
    for (const std::uint32_t id : {0u, 1u, 3u}) rig.step(rig.checkpoint(id, n, rig.root_of(SequenceNumber(n))));
  }
}

ViewChange::Body from_checkpoint(const EngineRig& rig, std::uint64_t n) { return {stable_at(rig, n), {}}; }

std::size_t statements_sent(const EngineRig& rig) {
  return static_cast<std::size_t>(std::ranges::count_if(
      rig.sent, [](const Outbound& o) { return dynamic_cast<const StatementMessage*>(o.message.get()) != nullptr; }));
}

BOOST_AUTO_TEST_SUITE(old_copies)

void listen(EngineRig& rig) {
  rig.config.rollback_detection_ticks = 50;
  rig.restart();
}

BOOST_AUTO_TEST_CASE(what_it_signed_and_forgot_comes_back_and_stops_it) {
  EngineRig rig(1);
  listen(rig);
  rig.decide(0, 1, rig.batch(1));
  const auto copy = rig.disk;
  const BatchPtr batch = rig.batch(2);
  rig.decide(0, 2, batch);
  const auto forgotten = rig.sent_of<Commit>().back();
  rig.step(forgotten);
  BOOST_TEST(rig.was_rejected(RejectReason::from_self));  // it remembers
  rig.disk = copy;
  rig.restart();
  BOOST_TEST(rig.engine->status().withholds_replies);  // until the others had their chance
  rig.step(forgotten);
  BOOST_TEST(rig.engine->status().old_copy);
  BOOST_TEST(rig.engine->status().quarantined);
}

BOOST_AUTO_TEST_CASE(forged_statements_stop_no_replica) {
  EngineRig rig(1);
  listen(rig);
  const SignedStatement other = rig.sign(StatementKind::checkpoint, 3, 0, 8, rig.root_of(SequenceNumber(8)));
  SignedStatement forged = other;
  forged.statement.signer.id = 1;
  rig.step(std::make_shared<Checkpoint>(forged));
  BOOST_TEST(rig.was_rejected(RejectReason::bad_signature));
  BOOST_TEST(!rig.engine->status().old_copy);
}

BOOST_AUTO_TEST_CASE(a_peer_returns_what_the_sender_of_a_status_should_know) {
  EngineRig rig(1);
  listen(rig);
  rig.step(rig.view_change(2, 5));
  rig.step(rig.checkpoint(2, 8, rig.root_of(SequenceNumber(8))));
  rig.decide(0, 1, rig.batch(1));
  rig.clear();
  rig.step(std::make_shared<Status>(ReplicaId(2)));
  const auto returned = [&]<class M>(const M*) {
    return std::ranges::any_of(rig.sent, [](const Outbound& o) {
      return o.to == ReplicaId(2) && dynamic_cast<const M*>(o.message.get()) != nullptr &&
             o.message->sender().value == 2;
    });
  };
  BOOST_TEST(returned(static_cast<const ViewChangeHeader*>(nullptr)));
  BOOST_TEST(returned(static_cast<const Checkpoint*>(nullptr)));
  BOOST_TEST(returned(static_cast<const Commit*>(nullptr)));
}

// With one replica down for good the others need it, and they do not ask it twice.
BOOST_AUTO_TEST_CASE(after_a_restart_it_leaves_the_view_that_others_left_meanwhile) {
  EngineRig rig(3);
  listen(rig);
  rig.decide(0, 1, rig.batch(1));
  rig.restart();
  rig.clear();
  for (const std::uint32_t id : {1u, 2u}) rig.step(rig.view_change(id, 1));
  BOOST_TEST(rig.sent_of<ViewChange>().empty());
  rig.tick(60);
  BOOST_REQUIRE(rig.sent_of<ViewChange>().size() == 1u);
  BOOST_TEST(rig.sent_of<ViewChange>()[0]->view().value == 1u);
}

BOOST_AUTO_TEST_CASE(after_a_restart_it_leads_the_view_that_waits_for_it) {
  EngineRig rig(1);
  listen(rig);
  rig.decide(0, 1, rig.batch(1));
  rig.step(rig.view_change(0, 1));
  rig.step(rig.view_change(2, 2));  // so it asks for view 1, and no quorum does
  rig.restart();
  rig.clear();
  for (const std::uint32_t id : {0u, 3u}) rig.step(rig.view_change(id, 1));
  BOOST_TEST(rig.sent_of<NewView>().empty());
  rig.tick(60);
  BOOST_TEST(rig.sent_of<NewView>().size() == 1u);
}

// Otherwise a group that was killed during a view change would never have a quorum for that checkpoint.
BOOST_AUTO_TEST_CASE(in_a_view_change_it_signs_the_checkpoint_that_it_reached_during_the_check) {
  EngineRig rig(1);
  listen(rig);
  for (std::uint64_t n = 1; n < 8; ++n) rig.decide(0, n, rig.batch(n));
  for (const std::uint32_t id : {2u, 3u}) rig.step(rig.view_change(id, 2));
  BOOST_REQUIRE(rig.sent_of<ViewChange>().size() == 1u);
  rig.tick(2);  // the archive has them all
  rig.restart();
  rig.step(rig.decided(0, 0, 8, rig.batch(8)));
  BOOST_REQUIRE(rig.executed.size() == 1u);
  BOOST_TEST(rig.sent_of<Checkpoint>().empty());
  rig.tick(60);
  BOOST_REQUIRE(!rig.sent_of<Checkpoint>().empty());
  BOOST_TEST(!rig.sent_of<Checkpoint>()[0]->header.signature.is_zero());
}

BOOST_AUTO_TEST_CASE(after_a_restart_it_votes_once_all_were_heard_or_time_is_up) {
  for (const bool heard : {true, false}) {
    EngineRig rig(1);
    listen(rig);
    rig.decide(0, 1, rig.batch(1));
    rig.restart();
    if (heard) {
      for (const std::uint32_t id : {0u, 2u, 3u}) rig.step(std::make_shared<Status>(ReplicaId(id)));
    }
    rig.step(rig.pre_prepare(0, 2, rig.batch(2)));
    const auto votes = [&] {  // votes on slot 2; the replica may repeat earlier votes
      return std::ranges::count(rig.sent_of<Prepare>(), SequenceNumber(2), [](const auto& m) { return m->sequence(); });
    };
    BOOST_TEST(votes() == 0);
    rig.tick(40);
    BOOST_TEST(votes() == (heard ? 1 : 0));
    rig.tick(20);
    BOOST_TEST(votes() == 1);
    BOOST_TEST(!rig.engine->status().withholds_replies);
  }
}

// Restarts the replica with a history, so that it listens for `ticks`.
void restart_with_check(EngineRig& rig, std::uint64_t ticks) {
  rig.decide(0, 1, rig.batch(1));
  rig.tick(3);  // what was decided is archived
  rig.config.rollback_detection_ticks = ticks;
  rig.restart();
  BOOST_REQUIRE(rig.engine->status().withholds_replies);
}

BOOST_AUTO_TEST_CASE(during_the_check_it_follows_and_signs_nothing) {
  EngineRig rig(2);
  restart_with_check(rig, 2000);
  rig.clear();
  rig.step(rig.pre_prepare(0, 2, rig.batch(2)));
  follow(rig, 39);
  rig.tick(1000);
  for (const std::uint32_t id : {0u, 1u, 3u}) rig.step(rig.view_change(id, 1, 32, from_checkpoint(rig, 32)));
  BOOST_TEST(statements_sent(rig) == 0u);
  BOOST_TEST(rig.engine->status().withholds_replies);
  BOOST_TEST(rig.engine->status().executed.value == 39u);
}

BOOST_AUTO_TEST_CASE(what_it_heard_during_the_check_it_votes_on_afterwards) {
  EngineRig rig(2);
  restart_with_check(rig, 50);
  follow(rig, 39);
  rig.clear();
  rig.step(rig.pre_prepare(0, 41, rig.batch(41)));
  follow(rig, 40);
  BOOST_TEST(rig.sent_of<Prepare>().empty());
  rig.tick(60);
  BOOST_TEST(rig.sent_of<Prepare>().size() == 1u);
}

// Found by the test of several hosts: a request that had come during the check made a replica leave the view, alone,
// in the moment in which it counted again.
BOOST_AUTO_TEST_CASE(what_waited_during_the_check_gets_a_whole_timeout) {
  EngineRig rig(2);
  const std::uint64_t timeout = rig.config.view_change_timeout_ticks;
  restart_with_check(rig, 2 * timeout + 10);
  rig.submit(rig.request(7, 1));
  rig.tick(2 * timeout);
  BOOST_TEST(rig.engine->status().withholds_replies);
  rig.tick(20);
  BOOST_TEST(!rig.engine->status().withholds_replies);
  BOOST_TEST(rig.engine->status().role == ReplicaRole::backup);
  BOOST_TEST(rig.sent_of<ViewChange>().empty());
  rig.tick(2 * timeout);
  BOOST_TEST(rig.sent_of<ViewChange>().size() >= 1u);  // this primary does nothing about it
}

BOOST_AUTO_TEST_CASE(a_restart_does_not_make_it_speak_earlier) {
  EngineRig rig(2);
  restart_with_check(rig, 50);
  follow(rig, 16);
  rig.tick(3);  // what was decided is archived
  rig.restart();
  BOOST_TEST(rig.engine->status().withholds_replies);
  BOOST_TEST(rig.engine->status().executed.value == 16u);
  rig.step(rig.pre_prepare(0, 17, rig.batch(17)));
  BOOST_TEST(statements_sent(rig) == 0u);
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_AUTO_TEST_SUITE(log_window)

BOOST_AUTO_TEST_CASE(nobody_votes_a_log_window_beyond_what_it_executed) {
  EngineRig rig(1);
  for (const std::uint32_t id : {0u, 2u, 3u}) rig.step(rig.checkpoint(id, 32, rig.root_of(SequenceNumber(32))));
  BOOST_TEST(rig.engine->status().stable_checkpoint.value == 32u);
  rig.step(rig.pre_prepare(0, 33, rig.batch(33)));
  BOOST_TEST(rig.sent_of<Prepare>().empty());
  follow(rig, 32);
  BOOST_TEST(rig.sent_of<Prepare>().size() == 1u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater
