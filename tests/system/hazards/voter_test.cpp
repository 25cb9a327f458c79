// Backups that vote too often, twice, or for states that nobody has (hazards 10, 14, 16, 20).
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"
#include "tests/system/hazards/fixture.hpp"
#include "tests/system/hazards/lenient.hpp"

using namespace breakwater;
using namespace breakwater::hazards;
using breakwater::testing::EngineRig;

BOOST_AUTO_TEST_SUITE(voters)

BOOST_AUTO_TEST_CASE(hazard_10_backup_votes_for_two_digests) {
  Fixture fixture(group_of(4, {{3, "double-vote:from=2"}}));
  fixture.open();
  for (std::uint32_t client = 1; client <= 6; ++client) {
    fixture.reserve(client, 100 + client);
    fixture.answered();
  }
  BOOST_TEST(fixture.all_answered());
  BOOST_TEST(fixture.violation() == "");
  BOOST_TEST(fixture.everybody_accuses(3, "conflicting_commits"));
  BOOST_TEST(fixture.accused() == Ids{3});
  BOOST_TEST(fixture.heals_and_converges());
}

// The liars propose and vote one thing to one side, another to the other, with the network split between the sides.
static void equivocate(Fixture& fixture, const Ids& byzantine, const std::vector<std::uint32_t>& a,
                       const std::vector<std::uint32_t>& b) {
  fixture.open();
  fixture.split({a, b});
  std::uint32_t branch = 0;
  for (const auto& side : {a, b}) {
    ++branch;
    const BatchPtr batch = fixture.batch({fixture.reserve_request(branch, 1, 100 + branch)});
    for (const std::uint32_t to : side) {
      fixture.send_as(0, to, fixture.pre_prepare(0, 0, 2, batch));
      for (const std::uint32_t byzantine_id : byzantine) {
        if (byzantine_id != 0) fixture.send_as(byzantine_id, to, fixture.prepare(byzantine_id, 0, 2, batch->digest));
        fixture.send_as(byzantine_id, to, fixture.commit(byzantine_id, 0, 2, batch->digest));
      }
    }
  }
  fixture.run_for(1000);
}

// A vote for two digests matters only with two proposals. So the primary is an accomplice, and f = 2.
BOOST_AUTO_TEST_CASE(hazard_10_double_vote_with_an_equivocating_primary) {
  Fixture fixture(group_of(7, {{0, kScriptedAfterOpening}, {6, kScriptedAfterOpening}}));
  equivocate(fixture, {0, 6}, {1, 2, 3}, {4, 5});
  BOOST_TEST(fixture.violation() == "");
  BOOST_TEST(fixture.double_sale() == "");
  BOOST_TEST(fixture.heals_and_converges());
  BOOST_TEST(fixture.double_sale() == "");
  const Ids guilty{0, 6};
  BOOST_TEST(fixture.convicted_by_transcript() == guilty);
}

BOOST_AUTO_TEST_CASE(hazard_10_bites_when_a_quorum_is_one_vote_too_small) {
  Fixture fixture(group_of(7, {{0, kScriptedAfterOpening}, {6, kScriptedAfterOpening}}, 4));
  equivocate(fixture, {0, 6}, {1, 2, 3}, {4, 5});
  BOOST_TEST(fixture.violation().find("agreement violated") != std::string::npos);
  BOOST_TEST(fixture.double_sale().find("sold 2 times") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(hazard_14_repeated_vote_counts_once) {
  EngineRig rig(1, 7);  // "prepared" needs four backups, "decided" five replicas
  const BatchPtr batch = rig.batch(1);
  rig.step(rig.pre_prepare(0, 1, batch));
  for (int i = 0; i < 10; ++i) rig.step(rig.prepare(2, 0, 1, batch->digest));
  for (int i = 0; i < 10; ++i) rig.step(rig.commit(2, 0, 1, batch->digest));
  BOOST_TEST(std::ranges::count(rig.rejected, RejectReason::duplicate, &Rejected::reason) == 18);
  BOOST_TEST(rig.sent_of<pbft::Commit>().empty());
  BOOST_TEST(rig.executed.empty());
  rig.step(std::make_shared<pbft::DecidedSlot>(
      ReplicaId(2), rig.certificate(StatementKind::commit, {2, 2, 2, 2, 2}, 0, 1, batch->digest), batch));
  BOOST_TEST(rig.was_rejected(RejectReason::bad_certificate));
  BOOST_TEST(rig.executed.empty());
  rig.decide(0, 1, batch);  // liveness: the others' votes decide the slot
  BOOST_TEST(rig.executed.size() == 1u);
}

BOOST_AUTO_TEST_CASE(hazard_14_bites_when_two_signers_are_a_quorum) {
  EngineRig rig(1, 7);
  weaken(rig, 3);
  const BatchPtr batch = rig.batch(1);
  rig.step(rig.pre_prepare(0, 1, batch));
  rig.step(rig.prepare(2, 0, 1, batch->digest));
  BOOST_TEST(rig.sent_of<pbft::Commit>().size() == 1u);  // with this small quorum, one other voter is enough
}

// Replica 3 signs a root that nobody has, to everybody, for the next checkpoints.
static void lie_about_checkpoints(Fixture& fixture) {
  fixture.open(64);
  for (const std::uint64_t n : {8u, 16u}) {
    const SignedStatement falsified = fixture.sign(StatementKind::checkpoint, 3, 0, n, hash("made up", {}));
    fixture.broadcast_as(3, std::make_shared<pbft::Checkpoint>(falsified));
  }
  for (std::uint32_t i = 0; i < 20; ++i) {
    fixture.reserve(1 + i % 8, 100 + i);
    fixture.run_for(100);
  }
}

BOOST_AUTO_TEST_CASE(hazard_16_false_checkpoint_digest) {
  Fixture fixture(group_of(4, {{3, kScripted}}));
  lie_about_checkpoints(fixture);
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.heals_and_converges());
  BOOST_TEST(fixture.violation() == "");
  for (const std::uint32_t id : {0u, 1u, 2u}) {
    BOOST_TEST(fixture.host(id).status().stable_checkpoint.value >= 16u);  // the correct ones stabilise
    BOOST_TEST(!fixture.host(id).status().quarantined);
  }
  BOOST_TEST(fixture.everybody_accuses(3, "conflicting_checkpoints"));  // it signed the honest root as well
  BOOST_TEST(fixture.accused() == Ids{3});
}

BOOST_AUTO_TEST_CASE(hazard_16_bites_when_one_vote_makes_a_checkpoint_stable) {
  EngineRig rig(1);
  weaken(rig, 1);
  rig.step(rig.checkpoint(3, 8, hash("made up", {})));
  BOOST_TEST(rig.engine->status().stable_checkpoint.value == 8u);  // a root that nobody has
}

// f+1 liars can break agreement. Even then, the transcripts name the liars and nobody else.
BOOST_AUTO_TEST_CASE(hazard_20_f_plus_one_colluders) {
  Fixture fixture(group_of(4, {{0, kScriptedAfterOpening}, {3, kScriptedAfterOpening}}));
  equivocate(fixture, {0, 3}, {1}, {2});
  BOOST_TEST(fixture.violation().find("agreement violated") != std::string::npos);  // even with the real quorum
  BOOST_TEST(fixture.double_sale().find("sold 2 times") != std::string::npos);
  const Ids guilty{0, 3};
  BOOST_TEST(fixture.convicted_by_transcript() == guilty);
  fixture.clear_rule();
  fixture.run_for(5000);  // the two correct ones talk again: they convict liars only
  for (const std::uint32_t id : fixture.accused()) BOOST_TEST(guilty.contains(id));
  BOOST_TEST(fixture.convicted_by_transcript() == guilty);
}

BOOST_AUTO_TEST_SUITE_END()
