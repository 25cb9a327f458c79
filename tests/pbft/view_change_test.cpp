// OSDI '99, section 4.4: view changes, one rule a test.
#include <boost/test/unit_test.hpp>

#include "pbft/limits.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/engine_rig.hpp"

using namespace breakwater;
using namespace breakwater::testing;

namespace {

// Backup `rig` asks for view `view`, joined by enough others to be in it.
void push_to_view_change(EngineRig& rig, std::uint64_t view) {
  std::vector<ViewChangePtr> others;
  for (std::uint32_t r = 0; r < rig.config.quorums.n; ++r) {
    if (r != rig.config.self.value) others.push_back(rig.view_change(r, view));
  }
  rig.step_all(others);
}

}  // namespace

BOOST_AUTO_TEST_SUITE(view_change)

BOOST_AUTO_TEST_CASE(a_waiting_request_times_out_and_asks_for_the_next_view) {
  EngineRig rig(1);
  rig.submit(rig.request(1, 1));
  BOOST_TEST(rig.sent_of<RelayedRequest>().size() == 1u);
  rig.tick(rig.config.view_change_timeout_ticks - 1);
  BOOST_TEST(rig.sent_of<ViewChange>().empty());
  rig.tick();
  BOOST_REQUIRE(rig.sent_of<ViewChange>().size() == 1u);
  BOOST_TEST(rig.sent_of<ViewChange>()[0]->view().value == 1u);
}

// A primary that serves everyone but one client is evicted: progress on other requests resets nothing.
BOOST_AUTO_TEST_CASE(progress_on_other_requests_does_not_reset_the_timer) {
  EngineRig rig(1);
  rig.submit(rig.request(7, 1));
  std::uint64_t n = 1;
  for (; rig.sent_of<ViewChange>().empty() && n < 30; ++n) {
    rig.decide(0, n, rig.batch(n));
    rig.tick(10);
  }
  BOOST_TEST(rig.sent_of<ViewChange>().size() == 1u);
  BOOST_TEST(rig.executed.size() >= 10u);
}

BOOST_AUTO_TEST_CASE(execution_with_any_body_stops_the_timer) {
  EngineRig rig(1);
  rig.submit(rig.request(1, 1, "one body"));
  rig.decide(0, 1, make_batch(AgreedTime(EngineRig::kNowUs), {rig.request(1, 1, "another body")}));
  rig.tick(rig.config.view_change_timeout_ticks * 2);
  BOOST_TEST(rig.sent_of<ViewChange>().empty());
}

// The primary refuses the request because it has executed higher numbers of that client. It is not to blame.
BOOST_AUTO_TEST_CASE(a_request_that_is_spent_times_nobody) {
  EngineRig rig(1);
  rig.submit(rig.request(7, 1));
  rig.submit(rig.request(8, 1));
  rig.spent = {{ClientId(7), SpentNumbers{{RequestNumber(1)}}}};
  rig.decide(0, 1, make_batch(AgreedTime(EngineRig::kNowUs), {rig.request(8, 1)}));
  rig.tick(rig.config.view_change_timeout_ticks * 2);
  BOOST_TEST(rig.sent_of<ViewChange>().empty());
}

// The queue remembers the request until the client's session does.
BOOST_AUTO_TEST_CASE(a_request_repeated_between_decision_and_execution_is_pending) {
  EngineRig rig(1);
  rig.answer_executions = false;
  rig.submit(rig.request(7, 1));
  rig.decide(0, 1, make_batch(AgreedTime(EngineRig::kNowUs), {rig.request(7, 1)}));
  rig.submit(rig.request(7, 1));
  BOOST_TEST(rig.was_rejected(RejectReason::already_pending));
  rig.tick(rig.config.view_change_timeout_ticks * 2);
  BOOST_TEST(rig.sent_of<ViewChange>().empty());
}

// The channel proves that the primary sent the garbled message, and a correct primary never does that.
BOOST_AUTO_TEST_CASE(a_primary_that_says_garbled_things_is_left) {
  const auto garbled = [](auto message) {
    auto copy = std::make_shared<std::decay_t<decltype(*message)>>(*message);
    copy->header.signature.bytes[0] ^= 1;
    return copy;
  };
  EngineRig rig(1);
  rig.step(garbled(rig.commit(2, 0, 1, rig.batch(1)->digest)));  // another backup
  rig.step(garbled(rig.pre_prepare(1, 1, rig.batch(1))));        // seems to come from this replica
  BOOST_TEST(rig.sent_of<ViewChange>().empty());
  rig.step(garbled(rig.pre_prepare(0, 1, rig.batch(1))));
  BOOST_TEST(rig.was_rejected(RejectReason::bad_signature));
  rig.tick();  // the other backups got garbled messages, too
  BOOST_TEST(rig.sent_of<ViewChange>().size() == 1u);
  BOOST_TEST(rig.evidence.empty());

  // If a new-view is garbled, another replica may have a good copy.
  EngineRig other(2);
  other.step(other.view_change(1, 1));
  other.step(other.view_change(3, 1));
  BOOST_REQUIRE(other.engine->status().view.value == 1u);
  const auto good =
      other.honest_new_view(1, {other.view_change(0, 1), other.view_change(1, 1), other.view_change(3, 1)});
  other.step(garbled(good));
  BOOST_TEST(other.engine->status().role == ReplicaRole::view_changing);
  other.step(good);
  BOOST_TEST(other.engine->status().view.value == 1u);
  BOOST_TEST(other.engine->status().role == ReplicaRole::backup);
}

BOOST_AUTO_TEST_CASE(a_retransmission_does_not_arm_the_timer_again) {
  EngineRig rig(1);
  rig.submit(rig.request(1, 1));
  rig.tick(rig.config.view_change_timeout_ticks / 2);
  rig.submit(rig.request(1, 1));
  BOOST_TEST(rig.was_rejected(RejectReason::already_pending));
  rig.tick(rig.config.view_change_timeout_ticks / 2);
  BOOST_TEST(rig.sent_of<ViewChange>().size() == 1u);
}

BOOST_AUTO_TEST_CASE(f_plus_one_others_draw_it_along_and_fewer_do_not) {
  EngineRig rig(1, 7);
  rig.step(rig.view_change(3, 5));
  rig.step(rig.view_change(4, 1'000'000));  // one request for a huge view changes nothing
  BOOST_TEST(rig.engine->status().view.value == 0u);
  rig.step(rig.view_change(5, 2));
  // The highest view that f+1 = 3 ask for or exceed is 2.
  BOOST_TEST(rig.engine->status().view.value == 2u);
}

BOOST_AUTO_TEST_CASE(a_flood_of_views_takes_one_bounded_place) {
  EngineRig rig(1);
  for (std::uint64_t v = 1; v <= 200; ++v) rig.step(rig.view_change(3, v));
  rig.step(rig.view_change(3, 7));
  BOOST_TEST(rig.was_rejected(RejectReason::superseded));
  BOOST_TEST(rig.engine->status().view.value == 0u);
}

// One liar asks for ever higher views, each time with as many genuine old certificates as fit.
BOOST_AUTO_TEST_CASE(a_view_change_costs_one_signature_check_while_nobody_else_asks) {
  EngineRig rig(1);
  ViewChange::Body body;
  for (std::uint64_t n = 1; n <= 32; ++n) body.prepared.push_back(rig.prepared(0, n, hash("old batch", {}), {1, 2}));
  for (std::uint64_t view = 1; view <= 50; ++view) {
    const std::uint64_t before = rig.crypto().checks();
    rig.step(rig.view_change(3, view, 0, body));
    BOOST_TEST(rig.crypto().checks() - before == 1u);
  }
  BOOST_TEST(rig.sent_of<ViewChange>().empty());
}

BOOST_AUTO_TEST_CASE(a_new_primary_asks_for_the_bodies_of_those_who_asked_before_it) {
  EngineRig rig(1);
  for (const std::uint32_t r : {2u, 3u}) rig.step(rig.view_change(r, 1));
  BOOST_TEST(rig.sent_of<ViewChange>().size() == 1u);  // it followed f+1 others
  BOOST_TEST(rig.sent_of<NewView>().empty());
  BOOST_REQUIRE(!rig.sent_of<Status>().empty());
  BOOST_TEST(rig.sent_of<Status>().back()->view_changes == std::vector{ReplicaId(1)});
  for (const std::uint32_t r : {2u, 3u}) rig.step(rig.view_change(r, 1));
  BOOST_TEST(rig.sent_of<NewView>().size() == 1u);
}

BOOST_AUTO_TEST_CASE(after_asking_for_a_view_it_votes_in_no_earlier_one) {
  EngineRig rig(2);
  rig.step(rig.view_change(1, 1));
  rig.step(rig.view_change(3, 1));
  rig.clear();
  rig.step(rig.pre_prepare(0, 1, rig.batch(1)));
  BOOST_TEST(rig.was_rejected(RejectReason::stale_view));
  rig.step(rig.pre_prepare(1, 1, rig.batch(1)));
  BOOST_TEST(rig.was_rejected(RejectReason::view_changing));
  BOOST_TEST(rig.sent_of<Prepare>().empty());
}

BOOST_AUTO_TEST_CASE(a_view_change_carries_every_prepared_certificate) {
  EngineRig rig(2);
  const BatchPtr b1 = rig.batch(1), b3 = rig.batch(3);
  for (const auto& [n, b] : {std::pair{1, b1}, {3, b3}}) {
    rig.step(rig.pre_prepare(0, static_cast<std::uint64_t>(n), b));
    rig.step(rig.prepare(1, 0, static_cast<std::uint64_t>(n), b->digest));
  }
  rig.step(rig.pre_prepare(0, 2, rig.batch(2)));  // proposed, not prepared
  rig.step(rig.view_change(1, 1));
  rig.step(rig.view_change(3, 1));
  const auto sent = rig.sent_of<ViewChange>();
  BOOST_REQUIRE(sent.size() == 1u);
  BOOST_REQUIRE(sent[0]->body.prepared.size() == 2u);
  BOOST_TEST(sent[0]->body.prepared[0].sequence().value == 1u);
  BOOST_TEST(sent[0]->body.prepared[1].sequence().value == 3u);
  BOOST_TEST(is_valid(*sent[0], rig.config));
}

BOOST_AUTO_TEST_CASE(the_new_primary_proposes_what_was_prepared_and_fills_gaps_with_null_requests) {
  EngineRig rig(1);
  const Digest d3 = rig.batch(3)->digest;
  rig.step_all({rig.view_change(2, 1, 0, {std::nullopt, {rig.prepared(0, 3, d3, {2, 3})}}), rig.view_change(3, 1)});
  const auto sent = rig.sent_of<NewView>();
  BOOST_REQUIRE(sent.size() == 1u);
  BOOST_TEST(is_valid(*sent[0], rig.config));
  const auto& o = sent[0]->body.pre_prepares;
  BOOST_REQUIRE(o.size() == 3u);
  BOOST_TEST(o[0].statement.digest == kNullDigest);
  BOOST_TEST(o[1].statement.digest == kNullDigest);
  BOOST_TEST(o[2].statement.digest == d3);
}

BOOST_AUTO_TEST_CASE(of_two_certificates_for_one_slot_the_higher_view_wins) {
  EngineRig rig(0);
  const Digest old_digest = rig.batch(1)->digest, new_digest = rig.batch(2)->digest;
  const auto low = rig.view_change(2, 4, 0, {std::nullopt, {rig.prepared(0, 1, old_digest, {2, 3})}});
  const auto high = rig.view_change(3, 4, 0, {std::nullopt, {rig.prepared(2, 1, new_digest, {1, 3})}});
  for (const auto& order : {std::vector<ViewChangePtr>{low, high}, {high, low}}) {
    const NewViewPlan plan = plan_new_view(order);
    BOOST_REQUIRE(plan.digests.size() == 1u);
    BOOST_TEST(plan.digests[0] == new_digest);
  }
}

BOOST_AUTO_TEST_CASE(min_s_is_the_highest_proved_checkpoint) {
  EngineRig rig(0);
  const Digest root = rig.root_of(SequenceNumber(8));
  ViewChange::Body body{rig.certificate(StatementKind::checkpoint, {1, 2, 3}, 0, 8, root), {}};
  const auto proved = rig.view_change(2, 4, 8, body);
  BOOST_TEST(is_valid(*proved, rig.config));
  BOOST_TEST(plan_new_view({rig.view_change(1, 4), proved}).min_s.value == 8u);
  // A view-change is invalid if the proof of its low watermark is missing, lacks signers, or has another sequence.
  BOOST_TEST(!is_valid(*rig.view_change(2, 4, 8), rig.config));
  body.stable_checkpoint = rig.certificate(StatementKind::checkpoint, {1, 2}, 0, 8, root);
  BOOST_TEST(!is_valid(*rig.view_change(2, 4, 8, body), rig.config));
  body.stable_checkpoint = rig.certificate(StatementKind::checkpoint, {1, 2, 3}, 0, 16, root);
  BOOST_TEST(!is_valid(*rig.view_change(2, 4, 8, body), rig.config));
}

BOOST_AUTO_TEST_CASE(a_view_change_with_a_bogus_certificate_is_dropped_and_the_valid_ones_count) {
  const auto bogus = [](EngineRig& rig) {
    const Digest d = rig.batch(1)->digest;
    return std::vector<PreparedCertificate>{
        rig.prepared(0, 1, d, {2}),      // one vote too few
        rig.prepared(0, 1, d, {0, 2}),   // the primary's own prepare counted
        rig.prepared(1, 1, d, {2, 3}),   // of the view that is asked for
        rig.prepared(0, 33, d, {2, 3}),  // beyond the log window
        rig.prepared(0, 0, d, {2, 3}),   // at the low watermark
    };
  };
  EngineRig probe(0);
  for (std::size_t i = 0; i < bogus(probe).size(); ++i) {
    EngineRig rig(1);
    rig.step_all(
        {rig.view_change(2, 1, 0, {std::nullopt, {bogus(rig)[i]}}), rig.view_change(0, 1), rig.view_change(3, 1)});
    BOOST_TEST(rig.was_rejected(RejectReason::bad_view_change), "case " << i);
    BOOST_TEST(rig.accuses(2, EvidenceKind::bad_view_change), "case " << i);
    BOOST_TEST(rig.sent_of<NewView>().size() == 1u, "case " << i);
  }
}

BOOST_AUTO_TEST_CASE(a_certificate_with_a_forged_vote_convicts_the_outer_signer) {
  EngineRig rig(1);
  PreparedCertificate forged = rig.prepared(0, 1, rig.batch(1)->digest, {2, 3});
  forged.prepares.entries[1].signature.bytes[0] ^= 1;
  rig.step_all({rig.view_change(2, 1, 0, {std::nullopt, {forged}}), rig.view_change(3, 1)});
  BOOST_TEST(rig.was_rejected(RejectReason::bad_nested_signature));
  BOOST_TEST(rig.accuses(2, EvidenceKind::bad_view_change));
}

BOOST_AUTO_TEST_CASE(a_backup_enters_a_valid_new_view_and_votes_in_it) {
  EngineRig rig(2);
  const BatchPtr b = rig.batch(1);
  const auto new_view = rig.honest_new_view(
      1, {rig.view_change(0, 1), rig.view_change(1, 1, 0, {std::nullopt, {rig.prepared(0, 1, b->digest, {1, 3})}}),
          rig.view_change(3, 1)});
  rig.clear();
  rig.step(new_view);
  BOOST_TEST(rig.engine->status().view.value == 1u);
  BOOST_TEST(rig.engine->status().role == ReplicaRole::backup);
  // The replica never held the body, so it asks for it by digest.
  BOOST_TEST(rig.sent_of<Prepare>().empty());
  rig.tick();
  BOOST_REQUIRE(rig.sent_of<Status>().size() == 3u);
  BOOST_TEST(rig.sent_of<Status>()[0]->wanted_batches == std::vector<Digest>{b->digest});
  rig.step(std::make_shared<BatchBody>(ReplicaId(1), b));
  BOOST_TEST(rig.sent_of<Prepare>().size() == 1u);
}

// A certificate may have been made elsewhere from this replica's vote, in a view that it left without being prepared.
// If only a liar showed it, nobody else may have the body.
BOOST_AUTO_TEST_CASE(a_body_voted_for_is_kept_when_its_view_is_left) {
  for (const bool restarted : {false, true}) {
    EngineRig rig(1);
    const BatchPtr b = rig.batch(1);
    rig.step(rig.pre_prepare(0, 1, b));
    rig.step(rig.view_change(2, 2));
    rig.step(rig.view_change(3, 2));
    BOOST_REQUIRE(rig.sent_of<ViewChange>().size() == 1u);
    if (restarted) rig.restart();
    rig.clear();
    rig.step(rig.honest_new_view(2, {rig.view_change(0, 2, 0, {std::nullopt, {rig.prepared(0, 1, b->digest, {1, 2})}}),
                                     rig.view_change(2, 2), rig.view_change(3, 2)}));
    BOOST_TEST(rig.sent_of<Prepare>().size() == 1u, "restarted " << restarted);
    auto asks = std::make_shared<Status>(ReplicaId(3));
    asks->view = ViewNumber(2);
    asks->wanted_batches = {b->digest};
    asks->window = 4096;
    rig.step(asks);
    BOOST_TEST(rig.sent_of<BatchBody>().size() == 1u, "restarted " << restarted);
  }
}

BOOST_AUTO_TEST_CASE(bodies_of_left_views_are_bounded) {
  EngineRig rig(1);
  for (std::uint64_t view = 0; view < 40; ++view) {
    if (rig.primary(view) != 1) rig.step(rig.pre_prepare(view, 1, rig.batch(view + 1)));
    rig.step(rig.view_change(2, view + 1));
    rig.step(rig.view_change(3, view + 1));
    rig.step(rig.view_change(0, view + 1));
    if (rig.primary(view + 1) == 1) continue;
    rig.step(rig.honest_new_view(
        view + 1, {rig.view_change(0, view + 1), rig.view_change(2, view + 1), rig.view_change(3, view + 1)}));
  }
  const auto is_body = [](const auto& record) { return record.first[0] == 's' && record.first[9] == 'b'; };
  BOOST_TEST(static_cast<std::size_t>(std::ranges::count_if(rig.disk[Table::journal], is_body)) <=
             kMaxBodiesPerSlot + 1);
}

// A backup that left the view alone could not vote any more. Each quorum would then need a liar's accomplice.
BOOST_AUTO_TEST_CASE(what_convinces_nobody_else_moves_nobody_alone) {
  EngineRig rig(1);
  rig.others_suspect = false;
  auto forged = rig.pre_prepare(0, 1, rig.batch(1));
  forged->header.signature.bytes[0] ^= 1;
  rig.step(forged);
  rig.tick(3 * rig.config.view_change_timeout_ticks);
  BOOST_TEST(rig.engine->status().view.value == 0u);
  const auto says = rig.sent_of<Status>();
  BOOST_REQUIRE(!says.empty());
  BOOST_TEST(says.back()->suspects_primary);
  auto other = std::make_shared<Status>(ReplicaId(2));
  other->suspects_primary = true;
  rig.step(other);
  BOOST_TEST(rig.engine->status().view.value == 1u);
}

// Otherwise the primary could make one backup leave, whose vote the others may need.
BOOST_AUTO_TEST_CASE(a_primary_cannot_suspect_itself) {
  EngineRig rig(1);
  rig.others_suspect = false;
  rig.submit(rig.request(7, 1));
  auto own = std::make_shared<Status>(ReplicaId(0));
  own->suspects_primary = true;
  rig.tick(rig.config.view_change_timeout_ticks + 1);
  rig.step(own);
  BOOST_TEST(rig.engine->status().view.value == 0u);
}

// Otherwise a liar could raise the timeout in each of its turns in an idle group, and the next client would wait long.
BOOST_AUTO_TEST_CASE(a_quiet_view_ends_the_back_off) {
  for (const bool is_quiet : {true, false}) {
    EngineRig rig(3);
    rig.step(rig.view_change(0, 1));
    rig.step(rig.view_change(2, 1));
    rig.tick(rig.config.view_change_timeout_ticks + 1);  // replica 1 leads, and says nothing
    BOOST_TEST_REQUIRE(rig.engine->status().view.value == 2u);
    if (!is_quiet) rig.submit(rig.request(7, 1));
    rig.step(rig.honest_new_view(2, {rig.view_change(0, 2), rig.view_change(2, 2), rig.view_change(3, 2)}));
    if (is_quiet) rig.tick(2 * rig.config.view_change_timeout_ticks);
    if (is_quiet) rig.submit(rig.request(7, 1));
    rig.tick(rig.config.view_change_timeout_ticks + 1);
    BOOST_TEST((rig.engine->status().view.value > 2u) == is_quiet);
  }
}

BOOST_AUTO_TEST_CASE(one_quick_slot_does_not_end_the_back_off_while_others_wait) {
  EngineRig rig(3);
  const std::uint64_t timeout = rig.config.view_change_timeout_ticks;
  rig.submit(rig.request(7, 1));
  rig.tick(timeout + 1);
  rig.step_all({rig.view_change(0, 1), rig.view_change(2, 1)});
  rig.tick(2 * timeout + 1);
  BOOST_TEST_REQUIRE(rig.engine->status().view.value == 2u);
  rig.step(rig.honest_new_view(2, {rig.view_change(0, 2), rig.view_change(2, 2), rig.view_change(3, 2)}));
  const BatchPtr batch = make_batch(AgreedTime(rig.now_us), {rig.request(1, 1)});
  rig.step(rig.pre_prepare(2, 1, batch));
  for (const std::uint32_t id : {0, 1, 2}) rig.step(rig.commit(id, 2, 1, batch->digest));
  BOOST_TEST_REQUIRE(rig.engine->status().chosen.value == 1u);
  rig.tick(2 * timeout + 1);
  BOOST_TEST(rig.engine->status().view.value == 2u);
  rig.tick(2 * timeout);
  BOOST_TEST(rig.engine->status().view.value > 2u);
}

// A replica cannot return to an earlier view. So even an idle group must follow it, or lose its vote.
BOOST_AUTO_TEST_CASE(nobody_waits_in_a_later_view_for_long) {
  for (const bool waits : {true, false}) {
    for (const bool is_new : {true, false}) {
      EngineRig rig(3);
      if (waits) rig.step(rig.view_change(2, 2));
      if (!is_new) rig.decide(0, 1, rig.batch(1));
      rig.tick(rig.config.primary_term_ticks + rig.config.view_change_timeout_ticks);
      BOOST_TEST((rig.engine->status().view > ViewNumber(0)) == (waits && !is_new));
    }
  }
}

BOOST_AUTO_TEST_CASE(a_convicted_primary_is_followed_where_others_are) {
  EngineRig rig(0);
  rig.step(rig.honest_new_view(1, {rig.view_change(2, 1)}));
  BOOST_TEST(rig.accuses(1, EvidenceKind::bad_new_view));
  const auto good = rig.honest_new_view(1, {rig.view_change(1, 1), rig.view_change(2, 1), rig.view_change(3, 1)});
  rig.step(good);
  BOOST_TEST(rig.engine->status().view.value == 0u);
  for (const std::uint32_t id : {1, 2}) {  // the primary's own status is not enough; one other replica's is
    auto there = std::make_shared<Status>(ReplicaId(id));
    there->view = ViewNumber(1);
    rig.step(there);
    rig.step(good);
    BOOST_TEST(rig.engine->status().view.value == id - 1);
  }
}

// Evidence is kept however large it is, and must not prevent a restart.
BOOST_AUTO_TEST_CASE(large_evidence_can_be_read_back) {
  EngineRig rig(1);
  PreparedCertificate bogus = rig.prepared(0, 1, rig.batch(1)->digest, {2, 3});
  bogus.prepares.entries[0].signature.bytes[0] ^= 1;
  ViewChange::Body body;
  body.prepared.assign(1000, bogus);
  const ViewChangePtr large = rig.view_change(0, 2, 0, body);
  NewView::Body signed_body{{large, large}, {}};
  BOOST_REQUIRE(encode_body(signed_body).size() > 500'000u);
  rig.step(rig.new_view(2, signed_body));
  BOOST_TEST(rig.accuses(2, EvidenceKind::bad_new_view));
  rig.restart();
  BOOST_TEST(rig.engine->status().suspects == std::vector<ReplicaId>{ReplicaId(2)});
}

// Sixteen new-views of 12 MB stopped a group for 40 s: each replica kept each of them, and sent it to all others.
BOOST_AUTO_TEST_CASE(large_evidence_is_kept_up_to_a_bound) {
  EngineRig rig(1);
  PreparedCertificate bogus = rig.prepared(0, 1, rig.batch(1)->digest, {2, 3});
  ViewChange::Body body;
  body.prepared.assign(1000, bogus);
  for (std::uint64_t view = 2; view < 2 + 4 * 6; view += 4) {
    const ViewChangePtr large = rig.view_change(0, view, 0, body);
    rig.step(rig.new_view(view, {{large, large}, {}}));
  }
  std::size_t kept = 0;
  for (const auto& [key, value] : rig.disk[Table::evidence]) kept += value.size();
  BOOST_TEST(kept > 500'000, kept);
  BOOST_TEST(kept < 2'000'000, kept);
  BOOST_TEST(rig.was_rejected(RejectReason::known_evidence));
  BOOST_TEST(rig.sent_of<NewView>().size() == rig.disk[Table::evidence].size());
}

BOOST_AUTO_TEST_CASE(a_new_view_that_does_not_follow_from_its_view_changes_is_refused) {
  const BatchPtr b = EngineRig(0).batch(1);
  for (int wrong = 0; wrong < 6; ++wrong) {
    EngineRig rig(2);
    std::vector<ViewChangePtr> v = {rig.view_change(0, 1),
                                    rig.view_change(1, 1, 0, {std::nullopt, {rig.prepared(0, 1, b->digest, {1, 3})}}),
                                    rig.view_change(3, 1)};
    auto good = rig.honest_new_view(1, v);
    NewView::Body body = good->body;
    std::uint64_t min_s = 0;
    switch (wrong) {
      case 0: body.view_changes.pop_back(); break;                                           // too few
      case 1: body.view_changes[2] = body.view_changes[1]; break;                            // one signer twice
      case 2: body.pre_prepares.clear(); break;                                              // a prepared batch omitted
      case 3: body.pre_prepares[0] = rig.proposal(1, 1, rig.batch(9)->digest); break;        // another batch
      case 4: body.pre_prepares.push_back(rig.proposal(1, 2, rig.batch(9)->digest)); break;  // one too many
      case 5: min_s = 8; break;                                                              // an unproved checkpoint
    }
    push_to_view_change(rig, 1);
    rig.clear();
    rig.step(rig.new_view(1, body, min_s));
    BOOST_TEST(rig.was_rejected(RejectReason::bad_new_view), "case " << wrong);
    BOOST_TEST(rig.accuses(1, EvidenceKind::bad_new_view), "case " << wrong);
    BOOST_TEST(rig.engine->status().view.value == 2u, "case " << wrong);  // on to the next primary
  }
}

BOOST_AUTO_TEST_CASE(a_new_view_from_another_than_its_primary_is_refused) {
  EngineRig rig(2);
  push_to_view_change(rig, 1);
  auto good = rig.honest_new_view(1, {rig.view_change(0, 1), rig.view_change(1, 1), rig.view_change(3, 1)});
  const SignedStatement header = rig.sign(StatementKind::new_view, 3, 1, 0, good->digest());
  rig.step(std::make_shared<NewView>(header, good->body, good->encoded_body));
  BOOST_TEST(rig.was_rejected(RejectReason::not_primary));
  BOOST_TEST(rig.engine->status().waiting_for.contains("to begin view"));
}

BOOST_AUTO_TEST_CASE(the_new_view_timer_starts_with_a_quorum_and_backs_off_to_a_cap) {
  EngineRig alone(2);
  alone.submit(alone.request(1, 1));
  alone.tick(alone.config.view_change_timeout_ticks);  // asks for view 1 alone
  alone.tick(alone.config.view_change_timeout_cap_ticks * 2);
  BOOST_TEST(alone.engine->status().view.value == 1u);  // no quorum, no timer

  EngineRig rig(0, 13);  // primary of none of the views 1 to 12
  std::uint64_t previous = 0;
  for (std::uint64_t view = 1; view <= 12; ++view) {
    push_to_view_change(rig, view);
    BOOST_REQUIRE(rig.engine->status().role == ReplicaRole::view_changing);
    std::uint64_t waited = 0;
    while (rig.engine->status().view.value == view) {
      rig.tick();
      ++waited;
      BOOST_REQUIRE(waited <= rig.config.view_change_timeout_cap_ticks + 1);
    }
    BOOST_TEST(waited >= previous);
    previous = waited;
  }
  BOOST_TEST(previous >= rig.config.view_change_timeout_cap_ticks - 1);
}

BOOST_AUTO_TEST_CASE(what_waits_goes_to_the_new_primary_with_a_fresh_timer) {
  EngineRig rig(2);
  rig.submit(rig.request(1, 1));
  rig.tick(150);
  rig.clear();
  push_to_view_change(rig, 1);
  rig.step(rig.honest_new_view(1, {rig.view_change(0, 1), rig.view_change(1, 1), rig.view_change(3, 1)}));
  const auto relayed = rig.sent_of<RelayedRequest>();
  BOOST_REQUIRE(relayed.size() == 1u);
  rig.tick(150);
  BOOST_TEST(rig.engine->status().view.value == 1u);
}

BOOST_AUTO_TEST_CASE(a_commit_certificate_decides_in_mid_view_change) {
  EngineRig rig(2);
  push_to_view_change(rig, 1);
  rig.clear();
  const BatchPtr b = rig.batch(1);
  rig.step(std::make_shared<DecidedSlot>(ReplicaId(3),
                                         rig.certificate(StatementKind::commit, {0, 1, 3}, 0, 1, b->digest), b));
  BOOST_TEST(rig.executed.size() == 1u);
  rig.step(
      std::make_shared<DecidedSlot>(ReplicaId(3), rig.certificate(StatementKind::commit, {0, 1}, 0, 2, b->digest), b));
  BOOST_TEST(rig.was_rejected(RejectReason::bad_certificate));
  BOOST_TEST(rig.executed.size() == 1u);
}

// Only replica 0 prepared one batch in view 0, and view `decided_in` decided another. Then a valid new-view for view 2
// names the first batch. That proves more than f liars only if the decision came before view 2.
BOOST_AUTO_TEST_CASE(a_decision_binds_only_later_new_views) {
  for (const std::uint64_t decided_in : {1, 2, 3}) {
    EngineRig rig(1);
    const BatchPtr lost = rig.batch(1), decided = rig.batch(2);
    rig.step(rig.decided(2, decided_in, 1, decided));
    BOOST_REQUIRE(rig.executed.size() == 1u);
    ViewChange::Body body;
    body.prepared = {rig.prepared(0, 1, lost->digest, {2, 3})};
    rig.step(rig.honest_new_view(2, {rig.view_change(0, 2, 0, body), rig.view_change(2, 2), rig.view_change(3, 2)}));
    rig.step(rig.pre_prepare(2, 2, rig.batch(3)));
    const auto votes = rig.sent_of<Prepare>();
    BOOST_TEST((rig.engine->status().role == ReplicaRole::quarantined) == (decided_in < 2));
    BOOST_REQUIRE(votes.size() == (decided_in < 2 ? 0u : 1u));
    if (!votes.empty()) BOOST_TEST(votes[0]->sequence().value == 2u);
  }
}

BOOST_AUTO_TEST_CASE(a_repeated_proposal_gets_its_vote_after_a_restart_whatever_its_time) {
  EngineRig rig(3);
  rig.config.rollback_detection_ticks = 120;
  const BatchPtr batch = rig.batch(1);
  rig.step(rig.pre_prepare(0, 1, batch));
  rig.now_us += 2 * rig.config.max_clock_skew_us;
  rig.restart();
  ViewChange::Body body;
  body.prepared = {rig.prepared(0, 1, batch->digest, {2, 3})};
  rig.step(rig.honest_new_view(1, {rig.view_change(0, 1), rig.view_change(1, 1), rig.view_change(2, 1, 0, body)}));
  BOOST_REQUIRE(rig.sent_of<Prepare>().empty());  // it still listens for what it may have forgotten
  rig.tick(130);
  BOOST_TEST(rig.sent_of<Prepare>().size() == 1u);
}

BOOST_AUTO_TEST_SUITE_END()
