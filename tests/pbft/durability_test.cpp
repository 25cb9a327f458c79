// What a restart must not forget, and checkpoints (OSDI '99, section 4.3).
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"
#include "tests/support/engine_rig.hpp"

using namespace breakwater;
using namespace breakwater::testing;

namespace {

Status status_lacking_everything(std::uint32_t from, std::uint64_t view) {
  Status status{ReplicaId(from)};
  status.view = ViewNumber(view);
  return status;
}

}  // namespace

BOOST_AUTO_TEST_SUITE(durability)

BOOST_AUTO_TEST_CASE(after_a_restart_identical_votes_are_sent_again_and_no_other) {
  EngineRig rig(1);
  const BatchPtr b = rig.batch(1);
  rig.step(rig.pre_prepare(0, 1, b));
  rig.step(rig.prepare(2, 0, 1, b->digest));
  const SignedStatement prepare = rig.sent_of<Prepare>().at(0)->header;
  const SignedStatement commit = rig.sent_of<Commit>().at(0)->header;
  rig.restart();
  rig.step(std::make_shared<Status>(status_lacking_everything(2, 0)));
  BOOST_REQUIRE(!rig.sent_of<Prepare>().empty());
  BOOST_REQUIRE(!rig.sent_of<Commit>().empty());
  BOOST_TEST(rig.sent_of<Prepare>()[0]->header == prepare);
  BOOST_TEST(rig.sent_of<Commit>()[0]->header == commit);
  // Another proposal for that slot now finds the old one.
  rig.clear();
  rig.step(rig.pre_prepare(0, 1, rig.batch(2)));
  BOOST_TEST(rig.sent_of<Prepare>().empty());
  BOOST_TEST(rig.accuses(0, EvidenceKind::conflicting_pre_prepares));
}

BOOST_AUTO_TEST_CASE(a_restarted_primary_reuses_no_sequence_number) {
  EngineRig rig(0);
  rig.submit(rig.request(1, 1));
  const Digest first = rig.sent_of<PrePrepare>().at(0)->digest();
  rig.restart();
  rig.submit(rig.request(1, 2));
  for (const auto& m : rig.sent_of<PrePrepare>()) {
    if (m->sequence().value == 1) BOOST_TEST(m->digest() == first);
  }
}

BOOST_AUTO_TEST_CASE(prepared_certificates_survive_a_restart_into_the_view_change) {
  EngineRig rig(2);
  const BatchPtr b = rig.batch(1);
  rig.step(rig.pre_prepare(0, 1, b));
  rig.step(rig.prepare(1, 0, 1, b->digest));
  rig.restart();
  rig.step(rig.view_change(1, 1));
  rig.step(rig.view_change(3, 1));
  const auto sent = rig.sent_of<ViewChange>();
  BOOST_REQUIRE(sent.size() == 1u);
  BOOST_REQUIRE(sent[0]->body.prepared.size() == 1u);
  BOOST_TEST(sent[0]->body.prepared[0].digest() == b->digest);
}

BOOST_AUTO_TEST_CASE(view_state_survives_a_restart_in_mid_view_change) {
  EngineRig rig(2);
  rig.step(rig.view_change(1, 3));
  rig.step(rig.view_change(3, 3));
  const SignedStatement own = rig.sent_of<ViewChange>().at(0)->header;
  rig.restart();
  BOOST_TEST(rig.engine->status().view.value == 3u);
  BOOST_TEST(rig.engine->status().role == ReplicaRole::view_changing);
  rig.step(std::make_shared<Status>(status_lacking_everything(1, 0)));
  BOOST_REQUIRE(rig.sent_of<ViewChange>().size() == 1u);
  BOOST_TEST(rig.sent_of<ViewChange>()[0]->header == own);
  rig.step(rig.pre_prepare(0, 1, rig.batch(1)));
  BOOST_TEST(rig.sent_of<Prepare>().empty());
}

BOOST_AUTO_TEST_CASE(a_primary_resigns_after_a_restart_and_signs_no_second_new_view) {
  EngineRig rig(1);
  rig.step_all({rig.view_change(2, 1), rig.view_change(3, 1)});
  BOOST_REQUIRE(rig.sent_of<NewView>().size() == 1u);
  rig.restart();
  rig.step_all({rig.view_change(2, 1), rig.view_change(3, 1)});
  rig.step(std::make_shared<Status>(status_lacking_everything(3, 0)));
  BOOST_TEST(rig.sent_of<NewView>().empty());
  BOOST_REQUIRE(!rig.sent_of<ViewChange>().empty());
  BOOST_TEST(rig.sent_of<ViewChange>().back()->view().value == 2u);
}

BOOST_AUTO_TEST_CASE(a_checkpoint_becomes_stable_at_a_quorum_and_frees_the_log) {
  EngineRig rig(1);
  for (std::uint64_t n = 1; n <= 8; ++n) rig.decide(0, n, rig.batch(n));
  const auto own = rig.sent_of<Checkpoint>();
  BOOST_REQUIRE(own.size() == 1u);
  const Digest root = own[0]->digest();
  rig.step(rig.checkpoint(2, 8, rig.root_of(SequenceNumber(99))));  // a false digest does not count
  rig.step(rig.checkpoint(0, 8, root));
  BOOST_TEST(rig.engine->status().stable_checkpoint.value == 0u);
  rig.step(rig.checkpoint(3, 8, root));
  BOOST_TEST(rig.engine->status().stable_checkpoint.value == 8u);
  for (const auto& [key, value] : rig.disk[Table::journal]) {
    BOOST_TEST(key[0] == 'S' || key[0] == 'k', "left in the journal: " << to_hex(key));
  }
  BOOST_TEST(rig.disk[Table::archive].size() == 8u);
  rig.step(rig.pre_prepare(0, 5, rig.batch(50)));
  BOOST_TEST(rig.was_rejected(RejectReason::outside_watermarks));
}

// Many archive records share a transaction, but none waits longer than a tick or two for the others.
BOOST_AUTO_TEST_CASE(a_decided_slot_is_archived_within_two_ticks) {
  EngineRig rig(1);
  for (std::uint64_t n = 1; n <= 3; ++n) rig.decide(0, n, rig.batch(n));
  BOOST_TEST(rig.executed.size() == 3u);
  BOOST_TEST(rig.disk[Table::archive].size() == 0u);
  rig.tick(2);
  BOOST_TEST(rig.disk[Table::archive].size() == 3u);
}

// An audit treats a gap as damage.
BOOST_AUTO_TEST_CASE(an_archive_that_may_keep_less_has_no_gap) {
  EngineRig rig(1);
  const auto decide = [&](std::uint64_t first, std::uint64_t last) {
    for (std::uint64_t n = first; n <= last; ++n) rig.decide(0, n, rig.batch(n));
    rig.tick(3);
  };
  const auto& archive = rig.disk[Table::archive];
  const auto first = [&] { return Reader(archive.begin()->first).ordered_u64(); };
  rig.config.archive_retention = 20;
  rig.restart();
  decide(1, 24);
  BOOST_TEST(first() == 5u);
  BOOST_TEST(archive.size() == 20u);
  rig.config.archive_retention = 2;
  rig.restart();
  decide(25, 25);
  BOOST_TEST(first() == 21u);
  BOOST_TEST(archive.size() == 5u);
  decide(26, 26);
  BOOST_TEST(first() == 25u);
  BOOST_TEST(archive.size() == 2u);
}

// The journal drops a slot in the transaction that archives it, even if only the others' checkpoints made it stable.
BOOST_AUTO_TEST_CASE(what_the_journal_forgets_is_in_the_archive) {
  EngineRig rig(1);
  rig.answer_executions = false;  // this replica's own checkpoint is not made yet
  for (std::uint64_t n = 1; n <= 8; ++n) rig.decide(0, n, rig.batch(n));
  rig.one_round = true;
  for (const std::uint32_t r : {0u, 2u, 3u}) rig.step(rig.checkpoint(r, 8, rig.root_of(SequenceNumber(8))));
  const Ready ready = rig.engine->finish_round();
  const auto in = [&](Table table) {
    return std::ranges::count_if(ready.persist, [&](const Record& r) { return r.table == table; });
  };
  BOOST_TEST(rig.engine->status().stable_checkpoint.value == 8u);
  BOOST_TEST(in(Table::journal) >= 8);
  BOOST_TEST(in(Table::archive) == 8);
}

// Found by the simulator: a replica died after archiving a checkpoint's slot and before voting on the checkpoint. After
// its restart it treated the slot as executed, and never voted. With another replica gone for good, the group stalled.
BOOST_AUTO_TEST_CASE(the_slot_of_a_checkpoint_is_archived_with_the_vote_on_it) {
  EngineRig rig(1);
  for (std::uint64_t n = 1; n <= 7; ++n) rig.decide(0, n, rig.batch(n));
  rig.tick();  // from here on the archive is due with the next transaction
  const BatchPtr b = rig.batch(8);
  rig.step(rig.pre_prepare(0, 8, b));
  rig.step(rig.commit(2, 0, 8, b->digest));
  rig.step(rig.commit(3, 0, 8, b->digest));
  rig.answer_executions = false;              // it dies before the slot is executed ...
  rig.step(rig.prepare(2, 0, 8, b->digest));  // ... which this transaction decides
  BOOST_REQUIRE(rig.executed.size() == 8u);
  BOOST_TEST(rig.disk[Table::archive].size() == 7u);
  rig.restart();
  rig.answer_executions = true;
  BOOST_TEST(rig.engine->status().executed.value == 7u);
  rig.step(rig.commit(2, 0, 8, b->digest));
  rig.step(rig.commit(3, 0, 8, b->digest));
  BOOST_TEST(rig.engine->status().executed.value == 8u);
  BOOST_TEST(rig.sent_of<Checkpoint>().size() == 1u);
  rig.tick(2);
  BOOST_TEST(rig.disk[Table::archive].size() == 8u);
}

// A retransmission must not send a vote whose transaction is not yet reported as durable.
BOOST_AUTO_TEST_CASE(own_votes_name_their_transaction_however_often_they_are_sent) {
  EngineRig rig(1);
  rig.step(rig.pre_prepare(0, 1, rig.batch(1)));
  BOOST_REQUIRE(rig.sent_of<Prepare>().size() == 1u);
  rig.clear();
  rig.step(std::make_shared<Status>(status_lacking_everything(3, 0)));
  BOOST_REQUIRE(rig.sent_of<Prepare>().size() == 1u);
  for (const Outbound& o : rig.sent) {
    if (o.message->name() == "prepare") BOOST_TEST(o.after.has_value());
  }
}

// Found by the simulator: a replica that catches up by the archive alone kept every checkpoint vote on its way.
BOOST_AUTO_TEST_CASE(catching_up_holds_no_more_than_a_window_of_checkpoints) {
  EngineRig rig(1);
  for (std::uint64_t n = 1; n <= 200; ++n) rig.step(rig.decided(0, 0, n, rig.batch(n)));
  BOOST_TEST(rig.engine->status().executed.value == 200u);
  for (const ResourceUsage& held : rig.engine->status(Detail::full).held) {
    BOOST_TEST(held.count <= held.bound, held.what << ": " << held.count << " of " << held.bound);
  }
  const auto votes =
      std::ranges::count_if(rig.disk[Table::journal], [](const auto& row) { return row.first[0] == 'k'; });
  BOOST_TEST(votes == 5);  // L/K + 1
  rig.restart();
  for (const std::uint32_t r : {0u, 2u, 3u}) rig.step(rig.checkpoint(r, 200, rig.root_of(SequenceNumber(200))));
  BOOST_TEST(rig.engine->status().stable_checkpoint.value == 200u);
}

// Found by the simulator: votes on checkpoints below the stable one came back from the journal at every restart.
BOOST_AUTO_TEST_CASE(the_journal_keeps_no_checkpoint_below_the_stable_one) {
  EngineRig rig(1);
  for (const std::uint32_t r : {0u, 2u, 3u}) rig.step(rig.checkpoint(r, 24, rig.root_of(SequenceNumber(24))));
  BOOST_TEST(rig.engine->status().stable_checkpoint.value == 24u);
  for (std::uint64_t n = 1; n <= 24; ++n) rig.step(rig.decided(0, 0, n, rig.batch(n)));
  rig.tick();
  const auto votes =
      std::ranges::count_if(rig.disk[Table::journal], [](const auto& row) { return row.first[0] == 'k'; });
  BOOST_TEST(votes == 1);
}

BOOST_AUTO_TEST_CASE(a_checkpoint_off_the_interval_is_refused) {
  EngineRig rig(1);
  rig.step(rig.checkpoint(2, 9, rig.root_of(SequenceNumber(9))));
  BOOST_TEST(rig.was_rejected(RejectReason::not_a_checkpoint));
}

BOOST_AUTO_TEST_CASE(a_replica_whose_state_differs_from_the_certified_one_stops_voting) {
  EngineRig rig(1);
  for (std::uint64_t n = 1; n <= 8; ++n) rig.decide(0, n, rig.batch(n));
  const Digest other = rig.root_of(SequenceNumber(99));
  for (const std::uint32_t r : {0u, 2u, 3u}) rig.step(rig.checkpoint(r, 8, other));
  BOOST_TEST(rig.engine->status().role == ReplicaRole::quarantined);
  rig.clear();
  rig.step(rig.pre_prepare(0, 9, rig.batch(9)));
  BOOST_TEST(rig.sent_of<Prepare>().empty());
  rig.restart();
  BOOST_TEST(rig.engine->status().quarantined);
  rig.step(rig.pre_prepare(0, 9, rig.batch(9)));
  BOOST_TEST(rig.sent_of<Prepare>().empty());
}

// The proposal is in the log window, or just above it.
BOOST_AUTO_TEST_CASE(proposals_far_ahead_wait_for_their_turn) {
  for (const std::uint64_t n : {20u, 33u}) {
    EngineRig rig(1);
    const BatchPtr early = rig.batch(n);
    rig.step(rig.pre_prepare(0, n, early));
    const std::uint64_t turn = n - rig.config.pipeline;
    for (std::uint64_t slot = 1; slot <= turn; ++slot) {
      BOOST_TEST(rig.sent_of<Prepare>().size() == slot - 1);
      rig.decide(0, slot, rig.batch(slot));
      if (slot % 8 != 0) continue;
      for (const std::uint32_t r : {0u, 2u}) rig.step(rig.checkpoint(r, slot, rig.root_of(SequenceNumber(slot))));
    }
    BOOST_REQUIRE(rig.sent_of<Prepare>().size() == turn + 1);
    BOOST_TEST(rig.sent_of<Prepare>().back()->digest() == early->digest);
  }
}

BOOST_AUTO_TEST_CASE(a_replica_far_behind_is_served_from_the_archive) {
  EngineRig rig(1);
  for (std::uint64_t n = 1; n <= 20; ++n) rig.decide(0, n, rig.batch(n));
  Status behind = status_lacking_everything(3, 0);
  rig.step(std::make_shared<Status>(behind));
  BOOST_TEST(rig.served.empty());  // it has chosen another donor
  behind.window = 4096;
  rig.step(std::make_shared<Status>(behind));
  BOOST_REQUIRE(rig.served.size() == 1u);
  BOOST_TEST(rig.served[0].first.value == 1u);
  BOOST_TEST(rig.served[0].last.value == 20u);
}

BOOST_AUTO_TEST_SUITE_END()
