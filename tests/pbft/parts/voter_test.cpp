// The guards of docs/design/spec/pbft.py: whatever the other parts ask for, the Voter signs nothing that would convict
// it.
#include "tests/pbft/parts/parts.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::testing::voter_test {

struct Backup : PaperParts {
  using PaperParts::PaperParts;

  // Logs a proposal without any check.
  Slot& logged(std::uint64_t v, std::uint64_t n) {
    Slot& made = log.find_or_add(slot(n));
    made.batch = batch(n);
    made.pre_prepare = proposal(v, n, made.batch->digest);
    return made;
  }
};

struct Primary : Backup {
  Primary() : Backup(0) {}
};

BOOST_FIXTURE_TEST_SUITE(voter_guards, Backup)

BOOST_AUTO_TEST_CASE(a_backup_does_not_propose) { BOOST_TEST(!voter.propose(slot(1), batch(1))); }

BOOST_FIXTURE_TEST_CASE(a_primary_proposes_once_for_a_slot_and_never_prepares, Primary) {
  BOOST_TEST(voter.propose(slot(2), batch(1)) != nullptr);
  BOOST_TEST(!voter.propose(slot(2), batch(2)));
  BOOST_TEST(!voter.propose(slot(33), batch(2)));
  BOOST_TEST(!voter.prepare(logged(0, 1)));
}

BOOST_FIXTURE_TEST_CASE(a_proposal_waits_only_until_the_store_says_who_leads, Primary) {
  voter.propose(slot(1), batch(1));
  BOOST_TEST(outbox.take().send.at(0).after.has_value());
  voter.note_persisted();
  voter.propose(slot(2), batch(2));
  BOOST_TEST(!outbox.take().send.at(0).after.has_value());
}

BOOST_FIXTURE_TEST_CASE(a_primary_that_has_restarted_proposes_no_more, Primary) {
  voter.restart({.view = ViewNumber(0), .is_changing = false, .own_view_change = nullptr, .new_view = nullptr});
  BOOST_TEST(voter.must_resign());
  BOOST_TEST(!voter.propose(slot(1), batch(1)));
}

BOOST_FIXTURE_TEST_CASE(a_primary_proposes_only_above_its_new_view, Primary) {
  voter.enter_view(new_view_with(4, {prepared(0, 2, batch(2)->digest, {2, 3})}));
  BOOST_TEST(!voter.propose(slot(2), batch(9)));
  BOOST_TEST(voter.propose(slot(3), batch(9)) != nullptr);
}

BOOST_AUTO_TEST_CASE(it_prepares_once_and_after_the_sync) {
  Slot& first = logged(0, 1);
  BOOST_TEST(voter.prepare(first));
  BOOST_TEST(!voter.prepare(first));
  BOOST_TEST(written(Table::journal) == 2u);  // the body and the vote
  BOOST_TEST(outbox.ready().send.at(0).after.has_value());
}

BOOST_AUTO_TEST_CASE(it_prepares_only_what_its_view_allows) {
  voter.enter_view(new_view_with(2, {prepared(0, 2, batch(2)->digest, {2, 3})}));
  BOOST_TEST(!voter.prepare(logged(2, 1)));  // O has a null request there
  BOOST_TEST(voter.prepare(logged(2, 2)));
  BOOST_TEST(voter.prepare(logged(2, 3)));
  BOOST_TEST(!voter.prepare(logged(0, 4)));
}

BOOST_AUTO_TEST_CASE(it_commits_only_with_a_quorum_for_the_accepted_batch) {
  Slot& first = logged(0, 1);
  BOOST_TEST(!voter.commit(first, prepared(0, 1, batch(1)->digest, {2})));
  BOOST_TEST(!voter.commit(first, prepared(0, 1, batch(2)->digest, {2, 3})));
  BOOST_TEST(voter.commit(first, prepared(0, 1, batch(1)->digest, {2, 3})));
  BOOST_TEST(sent<Commit>() == 1u);
}

BOOST_AUTO_TEST_CASE(it_commits_nothing_in_a_view_that_it_has_left) {
  voter.ask_for_view(ViewNumber(1));
  BOOST_TEST(!voter.commit(logged(0, 1), prepared(0, 1, batch(1)->digest, {2, 3})));
}

BOOST_AUTO_TEST_CASE(it_signs_one_root_for_a_checkpoint) {
  voter.checkpoint(slot(8), root_of(slot(8)));
  voter.checkpoint(slot(8), kNullDigest);
  BOOST_TEST(sent<Checkpoint>() == 1u);
  own_checkpoints.forget_below(slot(16));
  voter.checkpoint(slot(16), root_of(slot(16)));
  voter.checkpoint(slot(8), kNullDigest);
  BOOST_TEST(sent<Checkpoint>() == 2u);
}

BOOST_AUTO_TEST_CASE(its_one_view_change_for_a_view_hides_no_commit) {
  voter.commit(logged(0, 1), prepared(0, 1, batch(1)->digest, {2, 3}));
  BOOST_TEST(voter.ask_for_view(ViewNumber(2))->body.prepared.size() == 1u);
  BOOST_TEST(!voter.ask_for_view(ViewNumber(2)));
  BOOST_TEST(!voter.ask_for_view(ViewNumber(1)));
}

BOOST_AUTO_TEST_CASE(it_sends_one_new_view_for_its_own_view_with_a_quorum) {
  const auto quorum = [&](std::uint64_t v) { return new_view_with(v)->body.view_changes; };
  voter.ask_for_view(ViewNumber(1));
  BOOST_TEST(!voter.send_new_view({view_change(2, 1), view_change(3, 1)}));
  BOOST_TEST(voter.send_new_view(quorum(1)));
  BOOST_TEST(!voter.send_new_view(quorum(1)));
  voter.ask_for_view(ViewNumber(2));
  BOOST_TEST(!voter.send_new_view(quorum(2)));
  BOOST_TEST(sent<NewView>() == 1u);
}

BOOST_AUTO_TEST_CASE(it_signs_nothing_in_another_mode) {
  mode.quarantine("its state is wrong");
  for (const bool is_quarantined : {true, false}) {
    voter.prepare(logged(0, 1));
    voter.commit(logged(0, 1), prepared(0, 1, batch(1)->digest, {2, 3}));
    voter.checkpoint(slot(8), root_of(slot(8)));
    voter.ask_for_view(ViewNumber(1));
    BOOST_TEST(voter.may_enter(ViewNumber(2)) == !is_quarantined);
    if (is_quarantined) mode.end_quarantine();
  }
  BOOST_TEST(outbox.ready().send.empty());
  BOOST_TEST(!is_signed(*own_checkpoints.find(slot(8))));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::voter_test
