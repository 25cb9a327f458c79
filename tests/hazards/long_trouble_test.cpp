// What is left over from long ago must not stop a group once its network is good again.
#include <boost/test/unit_test.hpp>

#include "pbft/limits.hpp"
#include "pbft/slot.hpp"
#include "raft/engine.hpp"
#include "tests/hazards/stage.hpp"

namespace breakwater::hazards {
namespace {

// Of what the backups have answered to the first primary.
pbft::PreparedCertificate certificate_of(Stage& stage, std::uint64_t slot, const Digest& digest) {
  pbft::Slot::Votes votes;
  for (const auto& prepare : stage.wire_of<pbft::Prepare>()) {
    if (prepare->digest() == digest && votes.size() < 2) votes[prepare->sender()] = prepare->header;
  }
  BOOST_REQUIRE(votes.size() == 2);
  return {stage.sign(StatementKind::pre_prepare, 0, 0, slot, digest),
          {without_signer(votes.begin()->second.statement), pbft::matching(votes, ViewNumber(0), digest)}};
}

BOOST_AUTO_TEST_SUITE(long_trouble)

BOOST_AUTO_TEST_CASE(a_liar_shows_a_certificate_whose_body_all_have_dropped) {
  Stage stage(group_of(4, {{0, kPuppet}}));
  stage.open();
  stage.run_for(200);
  stage.crash(0);
  stage.rule([](ReplicaId, ReplicaId, const Message& m) { return m.name() != "prepare"; });
  const BatchPtr batch = stage.batch({stage.call(stage.reserve(1, 1)).request});
  stage.say_to_all(0, stage.pre_prepare(0, 0, 2, batch));
  stage.run_for(50);
  const pbft::PreparedCertificate old = certificate_of(stage, 2, batch->digest);
  BOOST_REQUIRE(stage.run_until([&] { return stage.highest_view() >= 2 * pbft::kMaxBodiesPerSlot - 1; }, 2'000'000));

  stage.reunite();
  ViewNumber joined;
  stage.rule([&](ReplicaId, ReplicaId, const Message& m) {  // the liar is among the first in each view change
    const auto* honest = dynamic_cast<const pbft::ViewChange*>(&m);
    if (honest == nullptr || honest->view() <= joined) return true;
    joined = honest->view();
    const pbft::ViewChange::Body body{std::nullopt, {honest->body.prepared.front(), old}};
    const Bytes encoded = encode_body(body);
    const auto lie = std::make_shared<pbft::ViewChange>(
        stage.sign(StatementKind::view_change, 0, joined.value, 0, pbft::view_change_body_digest(encoded)), body,
        encoded);
    for (std::uint32_t delay_ms = 0; delay_ms < 12; ++delay_ms) {
      for (const std::uint32_t to : stage.correct()) stage.inject(ReplicaId(0), ReplicaId(to), lie, delay_ms);
    }
    return true;
  });
  BOOST_TEST(stage.answered(120'000));
  BOOST_TEST(joined.value > 0);
  BOOST_TEST(stage.violation() == "");
}

BOOST_AUTO_TEST_CASE(a_replaced_key_cannot_make_a_store_look_like_an_old_copy) {
  sim::ClusterOptions options = group_of(4, {{3, kPuppet}});
  options.recollection_ticks = 120;
  options.real_crypto = true;
  Stage stage(options);
  stage.open(250);
  stage.readmit(1);
  BOOST_REQUIRE(stage.run_until([&] { return !stage.is_rejoining(); }, 100'000));
  for (std::uint64_t booking = 1; booking <= 60 && stage.answered(); ++booking) stage.reserve(1, booking);
  stage.crash(3);
  const Signatory replaced{SignerRole::replica, 1, Incarnation(0)};
  const Statement vote{StatementKind::checkpoint,
                       stage.config(1).cluster,
                       replaced,
                       ViewNumber(0),
                       SequenceNumber(1 << 30),
                       Digest{{1}}};
  stage.say(3, 1, std::make_shared<pbft::Checkpoint>(SignedStatement{vote, stage.crypto().sign(vote)}));
  stage.run_for(50);
  stage.reserve(2, 999);
  BOOST_TEST(stage.answered());
  BOOST_TEST(!stage.status(1).old_copy);
}

BOOST_AUTO_TEST_CASE(thousands_of_leaders_were_replaced_before_they_could_commit) {
  sim::ClusterOptions options = group_of(3);
  options.engine = sim::Engines::raft;
  Stage stage(options);
  stage.open();
  SequenceNumber longest;
  stage.rule([&](ReplicaId, ReplicaId, const Message& m) {
    if (const auto* vote = dynamic_cast<const raft::RequestVote*>(&m)) longest = std::max(longest, vote->last_index);
    return dynamic_cast<const raft::AppendEntriesResult*>(&m) == nullptr;
  });
  const SequenceNumber enough(raft::most_uncommitted_entries(ViewNumber(0)) + 100);
  BOOST_REQUIRE(stage.run_until([&] { return longest >= enough; }, 40'000'000));
  stage.reunite();
  stage.reserve(1, 1);
  BOOST_TEST(stage.answered(300'000));
  BOOST_TEST(stage.violation() == "");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::hazards
