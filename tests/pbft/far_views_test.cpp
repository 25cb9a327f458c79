// What a liar gains from view-changes for views far ahead (docs/design/pbft.md).
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"
#include "tests/support/engine_rig.hpp"

namespace breakwater::testing::far_views_test {

void enter(EngineRig& rig, std::uint64_t view, const std::vector<std::uint32_t>& signers) {
  std::vector<ViewChangePtr> asked;
  for (const std::uint32_t id : signers) asked.push_back(rig.view_change(id, view));
  rig.step(rig.honest_new_view(view, std::move(asked)));
}

BOOST_AUTO_TEST_SUITE(far_views)

// Only replica 0 lies. It tries to hide a view-change for view 5 at replica 1, so that its equivocation in view 4 makes
// that replica begin view 5 in the middle of a handler. No replica can hold such a quorum without joining it now, so
// the two proposals come too late. The next case has them in time.
BOOST_AUTO_TEST_CASE(a_status_does_not_take_a_view_change_back) {
  EngineRig rig(1);
  rig.step(rig.view_change(0, 5));
  auto status = std::make_shared<Status>(ReplicaId(0));
  status->view = ViewNumber(1);
  rig.step(status);
  enter(rig, 3, {0, 2, 3});
  rig.step(rig.view_change(3, 5));
  BOOST_TEST(rig.sent_of<NewView>().size() == 1u);  // f+1 ask for view 5, so it begins at once

  enter(rig, 4, {0, 1, 2});
  rig.step(rig.pre_prepare(4, 1, rig.batch(1)));
  rig.step(rig.pre_prepare(4, 1, rig.batch(2)));
  BOOST_TEST(rig.engine->status().view.value == 5u);
  BOOST_TEST(rig.engine->status().role == ReplicaRole::primary);
  BOOST_TEST(rig.sent_of<Prepare>().empty());
}

BOOST_AUTO_TEST_CASE(a_proposal_that_ends_its_view_convicts_and_is_not_logged_in_the_next) {
  EngineRig rig(1);
  enter(rig, 4, {0, 2, 3});
  rig.step(rig.view_change(3, 5));
  rig.one_round = true;
  rig.step(rig.pre_prepare(4, 1, rig.batch(1)));
  rig.step(rig.pre_prepare(4, 1, rig.batch(2)));
  rig.step_all({rig.view_change(0, 5), rig.view_change(3, 5)});
  rig.submit(rig.request(2, 1));

  BOOST_TEST(rig.accuses(0, EvidenceKind::conflicting_pre_prepares));
  BOOST_REQUIRE(rig.sent_of<PrePrepare>().size() == 1u);
  BOOST_TEST(rig.sent_of<PrePrepare>()[0]->view().value == 5u);
  BOOST_TEST(rig.sent_of<PrePrepare>()[0]->sequence().value == 1u);
}

// The primary has asked for a far view before, and has then sent a status for the present one. It resigns to one backup
// only, and the others must believe that backup.
BOOST_AUTO_TEST_CASE(a_resignation_that_is_passed_on_counts_whatever_its_signer_has_said) {
  EngineRig rig(3);
  rig.step(rig.view_change(2, 2'000'000));
  rig.step(std::make_shared<Status>(ReplicaId(2)));
  enter(rig, 2, {0, 1, 2});
  BOOST_TEST(rig.engine->status().view.value == 3u);
  BOOST_TEST(!rig.refusal(std::make_shared<ViewChangeHeader>(rig.view_change(2, 3'000'000)->header)));
}

// As in the paper. So a replica that has once asked for a far view can still help to replace a primary.
BOOST_AUTO_TEST_CASE(a_view_change_counts_although_its_signer_has_asked_for_a_later_view) {
  EngineRig rig(1);
  rig.step(rig.view_change(3, 1'000'000));
  rig.step_all({rig.view_change(2, 1), rig.view_change(3, 1)});
  BOOST_TEST(rig.sent_of<NewView>().size() == 1u);
}

// Two liars have shown their far views to this replica only. It cannot come back, so the others must follow.
BOOST_AUTO_TEST_CASE(a_replica_that_has_joined_a_view_passes_on_why) {
  EngineRig moved(3), other(2);
  for (const std::uint32_t id : {0, 1}) moved.step(moved.view_change(id, 1'000'000));
  moved.tick(moved.config.idle_status_interval_ticks);
  moved.clear();
  moved.step(std::make_shared<Status>(ReplicaId(2)));

  for (const Outbound& sent : moved.sent) other.step(sent.message);
  BOOST_TEST(other.engine->status().view.value == 1'000'000u);
}

// More than f liars could otherwise take a replica to the last view, and its next view would be view 0.
BOOST_AUTO_TEST_CASE(views_do_not_overflow) {
  EngineRig rig(1);
  rig.step_all({rig.view_change(2, UINT64_MAX), rig.view_change(3, UINT64_MAX)});
  enter(rig, UINT64_MAX, {0, 2, 3});
  BOOST_TEST(rig.was_rejected(RejectReason::future_view));
  BOOST_TEST(rig.engine->status().view.value == 0u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::far_views_test
