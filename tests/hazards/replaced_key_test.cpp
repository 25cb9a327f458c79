// A liar changes its keys while replica 3 is cut off. It then gives replica 3 something under its old key, and falls
// silent. The three correct replicas must still be able to change the view.
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "tests/hazards/stage.hpp"

namespace breakwater::hazards::replaced_key_test {

using namespace pbft;

// Returns the checkpoint from which the new key counts.
std::uint64_t change_keys(Stage& stage, std::uint32_t liar) {
  stage.readmit(liar);
  BOOST_REQUIRE(stage.run_until([&] { return !stage.is_rejoining(); }, 120'000));
  stage.run_for(100);
  return stage.config(2).incarnations->eras_of(ReplicaId(liar)).back().effective.value;
}

template <class M>
std::shared_ptr<const M> sent_by(const Stage& stage, std::uint32_t sender, std::uint64_t view, std::uint64_t n) {
  for (const auto& m : stage.wire_of<M>()) {
    if (m->sender().value == sender && m->view().value == view && m->sequence().value == n) return m;
  }
  return nullptr;
}

Certificate certificate_of(const std::vector<SignedStatement>& votes) {
  Certificate certificate{without_signer(votes.front().statement), {}};
  for (const auto& [statement, signature] : votes) {
    certificate.entries.push_back({ReplicaId(statement.signer.id), statement.signer.incarnation, signature});
  }
  return certificate;
}

// Replica 0 lies. Returns the checkpoint of its vote.
std::uint64_t vote_under_old_key(Stage& stage, bool keeps_valid_vote) {
  stage.open(200);
  stage.cut_off(3);
  const std::uint64_t n = change_keys(stage, 0) + 2 * stage.config(2).checkpoint_interval;
  stage.rule([&](ReplicaId from, ReplicaId to, const Message& m) {
    const auto* vote = dynamic_cast<const Checkpoint*>(&m);
    const bool is_last = vote != nullptr ? vote->sequence().value == n : m.name() == "stable-checkpoint";
    return from.value != 3 && to.value != 3 && !(keeps_valid_vote && from.value == 0 && is_last);
  });
  for (std::uint32_t i = 0; stage.status(1).executed.value < n; ++i) {
    stage.reserve(1 + i % 8, 1000 + i);
    BOOST_REQUIRE(stage.answered());
    stage.run_for(10);
  }
  stage.run_for(100);
  Statement old = sent_by<Checkpoint>(stage, 1, 0, n)->header.statement;
  old.signer = {SignerRole::replica, 0, Incarnation(0)};
  const auto lie = std::make_shared<Checkpoint>(SignedStatement{old, stage.signer(0).sign(old)});
  stage.crash(0);
  stage.inject(ReplicaId(0), ReplicaId(3), lie);
  return n;
}

void expect_progress(Stage& stage) {
  stage.reserve(9, 9);
  BOOST_TEST(stage.answered(120'000));
  BOOST_TEST(stage.violation() == "");
}

BOOST_AUTO_TEST_SUITE(replaced_key)

// If the liar keeps its valid vote from the others, nobody has a valid certificate.
BOOST_DATA_TEST_CASE(a_checkpoint_vote, boost::unit_test::data::make({false, true}), keeps_valid_vote) {
  Stage stage(group_of(4));
  const std::uint64_t n = vote_under_old_key(stage, keeps_valid_vote);
  for (const std::uint32_t id : {1, 2}) stage.inject(ReplicaId(0), ReplicaId(3), sent_by<Checkpoint>(stage, id, 0, n));
  stage.run_for(10);
  BOOST_REQUIRE(stage.status(3).stable_checkpoint.value == n);
  stage.reunite();
  expect_progress(stage);
}

// The checkpoint becomes stable in the round that decides its slot. A crash must not cost replica 3 its own vote.
BOOST_DATA_TEST_CASE(a_checkpoint_vote_and_a_crash, boost::unit_test::data::make({0u, 1u}), transaction) {
  auto options = group_of(4);
  options.whole_rounds = true;
  Stage stage(options);
  const std::uint64_t n = vote_under_old_key(stage, true);
  MessagePtr last_slot;
  stage.rule([&](ReplicaId, ReplicaId to, const Message& m) {
    if (to.value != 3) return true;
    const auto* slot = dynamic_cast<const DecidedSlot*>(&m);
    if (slot == nullptr || slot->sequence().value != n) return slot != nullptr || m.name() == "status";
    last_slot = std::make_shared<DecidedSlot>(*slot);
    return false;
  });
  BOOST_REQUIRE(stage.run_until([&] { return last_slot && stage.status(3).executed.value == n - 1; }, 20'000));
  stage.run_for(100);
  stage.crash_at_commit(3, transaction);
  stage.inject(last_slot->sender(), ReplicaId(3), last_slot);
  for (const std::uint32_t id : {1, 2}) stage.inject(ReplicaId(id), ReplicaId(3), sent_by<Checkpoint>(stage, id, 0, n));
  stage.run_for(5);
  stage.reunite();
  BOOST_REQUIRE(stage.run_until([&] { return !stage.is_up(3); }, 5000));
  stage.restart(3);
  expect_progress(stage);
}

// Here the replaced key is replica 3's own. The liar hands it the last state of a full window before it knows that.
BOOST_AUTO_TEST_CASE(an_own_vote_on_a_fetched_state) {
  auto options = group_of(4);
  options.recollection_ticks = 120;
  Stage stage(options);
  stage.open(200);
  stage.run_for(100);
  stage.cut_off(3);
  stage.readmit(3);
  stage.interrupt_rejoin(true);
  BOOST_REQUIRE(stage.answered());
  stage.run_for(100);
  const std::uint64_t stable = stage.config(1).incarnations->eras_of(ReplicaId(3)).back().effective.value;
  const std::uint64_t last = stable + options.log_window;
  stage.rule([&](ReplicaId from, ReplicaId to, const Message& m) {
    if (from.value == 3 || to.value == 3) return from.value + to.value == 3 && m.name().starts_with("state");
    const auto* vote = dynamic_cast<const Checkpoint*>(&m);
    return from.value != 0 || (vote != nullptr ? vote->sequence().value <= stable : m.name() != "stable-checkpoint");
  });
  for (std::uint32_t i = 0; stage.status(1).executed.value < last; ++i) {
    stage.reserve(1 + i % 8, 1000 + i);
    BOOST_REQUIRE(stage.answered());
    stage.run_for(10);
  }
  stage.run_for(100);
  for (const std::uint32_t id : {0, 1, 2})
    stage.inject(ReplicaId(0), ReplicaId(3), sent_by<Checkpoint>(stage, id, 0, stable));
  stage.run_for(5);
  for (const std::uint32_t id : {1, 2})
    stage.inject(ReplicaId(0), ReplicaId(3), sent_by<Checkpoint>(stage, id, 0, last));
  BOOST_REQUIRE(stage.run_until([&] { return sent_by<Checkpoint>(stage, 3, 0, last) != nullptr; }, 60'000));
  BOOST_REQUIRE(sent_by<Checkpoint>(stage, 3, 0, last)->header.statement.signer.incarnation == Incarnation(0));
  stage.crash(0);
  stage.interrupt_rejoin(false);
  stage.run_for(20);
  stage.reunite();
  expect_progress(stage);
}

// The liar leads view 1, whose new-view repeats the first slot of its new key.
BOOST_AUTO_TEST_CASE(a_new_view) {
  Stage stage(group_of(4));
  stage.open(200);
  stage.run_for(100);
  constexpr std::uint64_t kEffective = 40;
  stage.rule([](ReplicaId from, ReplicaId to, const Message& m) {
    const auto* said = dynamic_cast<const StatementMessage*>(&m);
    return from.value != 3 && to.value != 3 && !(from.value == 1 && said && said->sequence().value > kEffective);
  });
  BOOST_REQUIRE(change_keys(stage, 1) == kEffective);
  stage.crash(1);
  stage.reserve(1, 1);
  stage.run_for(50);
  const auto prepare = sent_by<Prepare>(stage, 2, 0, kEffective + 1);
  BOOST_REQUIRE(prepare != nullptr);
  const auto sign = [&](std::uint32_t key, StatementKind kind, std::uint64_t view, std::uint64_t n, const Digest& d) {
    const Signatory liar{SignerRole::replica, 1, Incarnation(key)};
    const Statement statement{kind, stage.config(0).cluster, liar, ViewNumber(view), SequenceNumber(n), d};
    return SignedStatement{statement, stage.signer(1).sign(statement)};
  };
  const auto view_change = [&](std::uint32_t key) {
    std::vector<SignedStatement> votes;
    for (const std::uint32_t id : {0, 1, 2}) votes.push_back(sent_by<Checkpoint>(stage, id, 0, kEffective)->header);
    const SignedStatement own = sign(key, StatementKind::prepare, 0, kEffective + 1, prepare->digest());
    const ViewChange::Body body{certificate_of(votes), {{prepare->answered(), certificate_of({own, prepare->header})}}};
    const Bytes bytes = encode_body(body);
    return std::make_shared<ViewChange>(
        sign(key, StatementKind::view_change, 1, kEffective, view_change_body_digest(bytes)), body, bytes);
  };
  const auto asked = [&](std::uint32_t id) { return sent_by<ViewChange>(stage, id, 1, kEffective); };
  const auto new_view = [&](std::uint32_t key) {
    const NewView::Body body{{asked(0), view_change(key), asked(2)},
                             {sign(key, StatementKind::pre_prepare, 1, kEffective + 1, prepare->digest())}};
    const Bytes bytes = encode_body(body);
    return std::make_shared<NewView>(sign(key, StatementKind::new_view, 1, kEffective, new_view_body_digest(bytes)),
                                     body, bytes);
  };
  for (const std::uint32_t id : {0, 2}) stage.inject(ReplicaId(1), ReplicaId(id), view_change(1));
  BOOST_REQUIRE(stage.run_until([&] { return asked(0) != nullptr && asked(2) != nullptr; }, 20'000));
  for (const std::uint32_t id : {0, 2, 3}) stage.inject(ReplicaId(1), ReplicaId(id), new_view(id == 3 ? 0 : 1));
  stage.run_for(10);
  BOOST_REQUIRE(stage.status(3).view.value == 1);
  stage.reunite();
  stage.run_for(900);
  expect_progress(stage);
}

// The primary's new key is not the key of its new-view. That must not make its proposals look like those of the O set,
// whose time nobody checks.
BOOST_AUTO_TEST_CASE(a_false_time_after_a_change_of_keys) {
  auto options = group_of(4);
  options.recollection_ticks = 120;
  Stage stage(options);
  stage.open(200);
  stage.crash(0);
  stage.reserve(5, 500);
  BOOST_REQUIRE(stage.answered());
  stage.restart(0);
  stage.run_for(3000);
  change_keys(stage, 1);
  stage.run_for(500);
  BOOST_REQUIRE(stage.status(2).view.value == 1);
  const std::uint64_t n = stage.status(2).executed.value + 1;
  for (const std::uint32_t id : {1, 2, 3}) stage.crash(id);
  for (const std::uint32_t id : {2, 3}) stage.restart(id);  // they vote on the proposal when their silence ends
  stage.run_for(50);
  const AgreedTime never(UINT64_MAX);
  stage.say_to_all(1, stage.pre_prepare(1, 1, n, make_batch(never, {stage.call(0).request})));
  stage.run_for(5000);
  for (const std::uint32_t id : {0, 2, 3}) {
    BOOST_TEST(stage.rejected(id, RejectReason::time_skew) > 0u);
    BOOST_TEST(sent_by<Prepare>(stage, id, 1, n) == nullptr);
  }
  expect_progress(stage);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::hazards::replaced_key_test
