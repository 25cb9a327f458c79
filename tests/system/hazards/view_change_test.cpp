// Lies about views (hazards 11 to 13, 15).
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"
#include "tests/system/hazards/fixture.hpp"
#include "tests/system/hazards/lenient.hpp"

using namespace breakwater;
using namespace breakwater::hazards;
using namespace breakwater::pbft;
using breakwater::testing::EngineRig;

BOOST_AUTO_TEST_SUITE(view_changes)

static MessagePtr view_change(Fixture& fixture, std::uint32_t signer, std::uint64_t view, ViewChange::Body body) {
  Bytes encoded = encode_body(body);
  const SignedStatement header =
      fixture.sign(StatementKind::view_change, signer, view, 0, view_change_body_digest(encoded));
  return std::make_shared<ViewChange>(header, std::move(body), std::move(encoded));
}

// The primary's proposals are lost from now on: the group will change its view.
static void lose_proposals_of_0(Fixture& fixture) {
  fixture.rule([](ReplicaId from, ReplicaId, const Message& message) {
    return from != ReplicaId(0) || message.name() != "pre-prepare";
  });
}

// The liar claims that another batch was prepared in slot 1. It shows only its own vote, or forged signatures.
BOOST_AUTO_TEST_CASE(hazard_11_view_change_with_a_bogus_prepared_certificate) {
  for (const bool is_forged : {false, true}) {
    Fixture fixture(group_of(4, {{3, kScripted}}));
    fixture.open();
    const Digest other = hash("another batch", {});
    PreparedCertificate bogus{fixture.sign(StatementKind::pre_prepare, 0, 0, 1, other), {}};
    bogus.pre_prepare.signature = {};
    const SignedStatement vote = fixture.sign(StatementKind::prepare, 3, 0, 1, other);
    bogus.prepares = {without_signer(vote.statement), {{ReplicaId(3), vote.signature}}};
    if (is_forged) bogus.prepares.entries = {{ReplicaId(1), {}}, {ReplicaId(2), {}}};
    const MessagePtr falsified = view_change(fixture, 3, 1, {std::nullopt, {bogus}});
    fixture.broadcast_as(3, falsified);
    lose_proposals_of_0(fixture);
    fixture.reserve(1, 101);
    BOOST_TEST(fixture.answered());  // only the valid view-changes count
    BOOST_TEST(fixture.highest_view() == 1u);
    fixture.broadcast_as(3, falsified);  // the others are now in that view, so they read the body
    fixture.run_for(50);
    BOOST_TEST(fixture.everybody_accuses(3, "bad_view_change"));
    BOOST_TEST(fixture.accused() == Ids{3});
    BOOST_TEST(fixture.heals_and_converges());
  }
}

// If a certificate needs no votes, the lie overrides the decided batch, and a backup of the new view sees that.
BOOST_AUTO_TEST_CASE(hazard_11_bites_when_a_certificate_needs_no_prepares) {
  EngineRig rig(2);
  weaken(rig, 1);
  rig.step(rig.pre_prepare(0, 1, rig.batch(1)));
  BOOST_REQUIRE(rig.executed.size() == 1u);
  ViewChange::Body body;
  body.prepared = {rig.prepared(0, 1, rig.batch(2)->digest, {})};
  rig.step(rig.honest_new_view(1, {rig.view_change(0, 1, 0, body)}));
  BOOST_TEST(rig.engine->status().quarantined);
  BOOST_TEST(rig.engine->status().waiting_for.find("another batch for decided slot 1") != std::string::npos);
}

// One liar asks for ever higher views, up to a million.
static const std::uint64_t kViews[] = {1, 2, 3, 10, 100, 1000, 10'000, 100'000, 1'000'000};

BOOST_AUTO_TEST_CASE(hazard_12_view_changes_for_a_million_views) {
  Fixture fixture(group_of(4, {{3, kScripted}}));
  fixture.open();
  for (std::uint64_t view = 1; view <= 2000; ++view) fixture.broadcast_as(3, view_change(fixture, 3, view, {}));
  for (const std::uint64_t view : kViews) fixture.broadcast_as(3, view_change(fixture, 3, view + 2000, {}));
  fixture.run_for(1000);
  for (std::uint64_t view = 1; view <= 2000; ++view) fixture.broadcast_as(3, view_change(fixture, 3, view, {}));
  fixture.run_for(1000);
  BOOST_TEST(fixture.rejected_anywhere(RejectReason::superseded) == 3 * 2000u);  // each signer's highest is kept
  fixture.reserve(1, 101);
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.highest_view() == 0u);
  BOOST_TEST(fixture.accused().empty());  // nobody reads the bodies while only the liar asks
  BOOST_TEST(fixture.heals_and_converges());
}

BOOST_AUTO_TEST_CASE(hazard_12_bites_when_one_voice_is_enough_to_leave) {
  EngineRig rig(1);
  weaken(rig, 1);
  const auto status = std::make_shared<pbft::Status>(ReplicaId(3));
  status->view = ViewNumber(1'000'000);
  rig.step(status);
  for (const std::uint64_t view : kViews) rig.step(rig.view_change(3, view));
  BOOST_TEST(rig.engine->status().view.value == 1'000'000u);
}

BOOST_AUTO_TEST_CASE(hazard_13_new_view_of_a_non_primary_or_with_too_few_view_changes) {
  EngineRig rig(2);
  const auto honest = rig.honest_new_view(1, {rig.view_change(0, 1), rig.view_change(1, 1), rig.view_change(3, 1)});
  auto impostor = std::make_shared<NewView>(*honest);
  impostor->header = rig.sign(StatementKind::new_view, 3, 1, 0, honest->digest());
  rig.step(impostor);
  BOOST_TEST(rig.was_rejected(RejectReason::not_primary));
  rig.step(rig.honest_new_view(1, {rig.view_change(0, 1), rig.view_change(3, 1)}));
  BOOST_TEST(rig.was_rejected(RejectReason::bad_new_view));
  BOOST_TEST(rig.accuses(1, EvidenceKind::bad_new_view));
  const auto repeating = rig.honest_new_view(1, {rig.view_change(0, 1), rig.view_change(0, 1), rig.view_change(3, 1)});
  BOOST_TEST(rig.refusal(repeating) == RejectReason::known_evidence);  // one invalid body is checked in each view
  rig.restart();
  rig.step(repeating);
  BOOST_TEST(rig.was_rejected(RejectReason::bad_new_view));
  BOOST_TEST(rig.engine->status().view.value == 0u);
}

// Two of three view-changes show that slot 1 was prepared. The liar's new-view ignores that.
BOOST_AUTO_TEST_CASE(hazard_13_new_view_that_omits_a_prepared_batch) {
  Fixture fixture(group_of(4, {{1, kScriptedAfterOpening}}));
  fixture.open();
  lose_proposals_of_0(fixture);
  fixture.reserve(1, 101);
  fixture.run_for(1500);
  fixture.broadcast_as(1, std::make_shared<Status>(ReplicaId(1)));  // a silent replica would get no turn
  const auto asked = [&] {
    std::vector<ViewChangePtr> v;
    for (const auto& m : fixture.wire_of<ViewChange>()) {
      if (m->view() == ViewNumber(1) && m->sender() != ReplicaId(1)) v.push_back(m);
    }
    return v;
  };
  BOOST_REQUIRE(fixture.run_until([&] { return asked().size() == 3; }, 10'000));
  NewView::Body body{asked(), {}};
  std::ranges::sort(body.view_changes, {}, [](const ViewChangePtr& m) { return m->sender(); });
  BOOST_REQUIRE(!body.view_changes[0]->body.prepared.empty());
  Bytes encoded = encode_body(body);
  const SignedStatement header = fixture.sign(StatementKind::new_view, 1, 1, 0, new_view_body_digest(encoded));
  fixture.broadcast_as(1, std::make_shared<NewView>(header, std::move(body), std::move(encoded)));
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.rejected_anywhere(RejectReason::bad_new_view) > 0u);
  BOOST_TEST(fixture.everybody_accuses(1, "bad_new_view"));
  BOOST_TEST(fixture.highest_view() >= 2u);
  BOOST_TEST(fixture.heals_and_converges());
  BOOST_TEST(fixture.accused() == Ids{1});
}

// Replica 2 committed `first` in slot 1, so others may have decided it. Does it decide another batch there?
static bool second_decision_in_slot_1(EngineRig& rig) {
  const BatchPtr first = rig.batch(1), second = rig.batch(2);
  rig.step(rig.pre_prepare(0, 1, first));
  rig.step(rig.prepare(1, 0, 1, first->digest));
  BOOST_REQUIRE(rig.sent_of<Commit>().size() == 1u);
  rig.step(rig.new_view(1, {{rig.view_change(0, 1), rig.view_change(1, 1)}, {}}));
  rig.step(rig.pre_prepare(1, 1, second));
  for (const std::uint32_t id : {0u, 3u}) rig.step(rig.prepare(id, 1, 1, second->digest));
  for (const std::uint32_t id : {0u, 1u, 3u}) rig.step(rig.commit(id, 1, 1, second->digest));
  return !rig.executed.empty();
}

BOOST_AUTO_TEST_CASE(hazard_13_bites_when_two_view_changes_are_enough) {
  EngineRig rig(2);
  BOOST_TEST(!second_decision_in_slot_1(rig));
  EngineRig weak(2);
  weaken(weak, 2);
  BOOST_TEST(second_decision_in_slot_1(weak));
}

// The liar never sends slot 2's body to replica 3, and leaves. The others carry the digest into the new view.
BOOST_AUTO_TEST_CASE(hazard_15_digest_carried_over_body_withheld) {
  Fixture fixture(group_of(4, {{0, kScriptedAfterOpening}}));
  fixture.open();
  const BatchPtr batch = fixture.batch({fixture.reserve_request(1, 1, 101)});
  bool withheld = true;
  fixture.rule([&](ReplicaId, ReplicaId to, const Message& message) {
    const std::string_view name = message.name();
    const bool carries = name == "pre-prepare" || name == "batch-body" || name == "decided-slot";
    return !(withheld && to == ReplicaId(3) && carries);
  });
  for (const std::uint32_t to : {1u, 2u}) fixture.send_as(0, to, fixture.pre_prepare(0, 0, 2, batch));
  fixture.run_for(500);
  fixture.reserve(2, 102);
  BOOST_REQUIRE(fixture.run_until(
      [&] { return fixture.host(3).status().view.value >= 1 && fixture.host(1).status().view.value >= 1; }, 20'000));
  fixture.run_for(1000);
  const auto prepared_by_3 = [&] {
    return std::ranges::count_if(fixture.wire_of<Prepare>(), [&](const auto& m) {
      return m->sender() == ReplicaId(3) && m->sequence() == SequenceNumber(2) && m->digest() == batch->digest;
    });
  };
  BOOST_TEST(prepared_by_3() == 0);  // replica 3 knows the digest, but does not vote without the body
  BOOST_TEST(fixture.host(3).status().executed.value == 1u);
  withheld = false;
  BOOST_TEST(fixture.answered());
  BOOST_TEST(prepared_by_3() == 1);  // fetched by digest
  BOOST_TEST(fixture.heals_and_converges());
  BOOST_TEST(fixture.has_executed(3, ClientId(1), 1));
}

BOOST_AUTO_TEST_SUITE_END()
