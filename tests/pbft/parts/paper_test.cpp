// The parts for sections 4.2 to 4.4 of OSDI '99, and the parts that they report to.
#include "tests/pbft/parts/parts.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::testing::paper_test {

BOOST_FIXTURE_TEST_SUITE(paper_parts, PaperParts)

BOOST_AUTO_TEST_CASE(the_normal_case_decides_a_slot_in_three_phases) {
  const Digest digest = batch(1)->digest;
  BOOST_TEST(normal_case.on_pre_prepare(*pre_prepare(0, 1, batch(1))));
  BOOST_TEST(sent<Prepare>() == 1u);
  normal_case.on_prepare(*prepare(2, 0, 1, digest));
  BOOST_TEST(sent<Commit>() == 1u);
  normal_case.on_commit(*commit(0, 0, 1, digest));
  BOOST_TEST(!decisions.has(slot(1)));
  normal_case.on_commit(*commit(3, 0, 1, digest));
  BOOST_TEST(decisions.has(slot(1)));
}

BOOST_AUTO_TEST_CASE(a_handler_reports_an_equivocation_and_leaves_the_view_alone) {
  normal_case.on_pre_prepare(*pre_prepare(0, 1, batch(1)));
  BOOST_TEST(!normal_case.on_pre_prepare(*pre_prepare(0, 1, batch(2))));
  BOOST_TEST(fault_detector.primary_fault() == PrimaryFault::proved);
  BOOST_TEST(sent<Proof>() == 1u);
  BOOST_TEST(!view.is_changing());
  BOOST_TEST(log.find(slot(1))->has_body());
}

BOOST_AUTO_TEST_CASE(only_the_present_primary_is_blamed_and_only_until_the_view_closes) {
  fault_detector.report(commit(2, 0, 1, kNullDigest)->header, commit(2, 0, 1, batch(1)->digest)->header);
  fault_detector.report(proposal(4, 1, kNullDigest), proposal(4, 1, batch(1)->digest));
  BOOST_TEST(fault_detector.evidence().convicted().size() == 2u);
  BOOST_TEST(fault_detector.primary_fault() == PrimaryFault::none);

  fault_detector.on_fault({.message = commit(0, 0, 1, kNullDigest), .is_provable = false});
  BOOST_TEST(fault_detector.primary_fault() == PrimaryFault::suspected);
  fault_detector.close_view();
  BOOST_TEST(fault_detector.primary_fault() == PrimaryFault::none);
}

BOOST_AUTO_TEST_CASE(a_deferred_proposal_may_be_checked_again_once) {
  const auto whole = pre_prepare(0, 1, batch(1));
  BOOST_TEST(!deferred.defer(*whole));
  deferred.add_request_auth(ClientId(1), {}, request_auth_of(*batch(1)->requests[0]));
  const MessagePtr lighter = deferred.defer(*whole);
  BOOST_REQUIRE(lighter != nullptr);

  deferred.note_accepted(static_cast<const PrePrepare&>(*lighter));
  BOOST_TEST(deferred.is_recheck(*whole));
  deferred.note_checked(*whole);
  BOOST_TEST(!deferred.is_recheck(*whole));
}

BOOST_AUTO_TEST_CASE(a_checkpoint_is_stable_with_a_quorum_for_one_root) {
  checkpoints.take_checkpoint(slot(8), root_of(slot(8)));
  checkpoints.on_checkpoint(*checkpoint(0, 8, kNullDigest));
  checkpoints.on_checkpoint(*checkpoint(2, 8, root_of(slot(8))));
  BOOST_TEST(log.low_watermark().value == 0u);
  BOOST_TEST(checkpoints.weakly_certified_above(slot(0)).value().sequence.value == 8u);
  checkpoints.on_checkpoint(*checkpoint(3, 8, root_of(slot(8))));
  BOOST_TEST(log.low_watermark().value == 8u);
}

BOOST_AUTO_TEST_CASE(the_own_vote_counts_beyond_the_high_watermark_too) {
  checkpoints.take_checkpoint(slot(40), root_of(slot(40)));
  for (const std::uint32_t id : {2, 3}) checkpoints.on_checkpoint(*checkpoint(id, 40, root_of(slot(40))));
  BOOST_TEST(log.low_watermark().value == 40u);
}

BOOST_AUTO_TEST_CASE(a_root_that_was_taken_in_quarantine_is_never_signed) {
  checkpoints.take_checkpoint(slot(8), kNullDigest);
  checkpoints.make_stable(stable_at(8));
  BOOST_TEST(mode.needs_repair());
  checkpoints.take_checkpoint(slot(16), kNullDigest);

  decisions.skip_to(slot(8));
  mode.end_quarantine();
  mode.begin_voting();
  checkpoints.resume_voting();
  BOOST_TEST(!is_signed(*own_checkpoints.find(slot(16))));
  checkpoints.take_checkpoint(slot(16), root_of(slot(16)));
  BOOST_TEST(is_signed(*own_checkpoints.find(slot(16))));
  BOOST_TEST(mode.may_sign());
}

BOOST_AUTO_TEST_CASE(a_new_view_waits_until_its_handler_has_returned) {
  view_change_protocol.on_new_view(new_view_with(2, {prepared(0, 2, batch(2)->digest, {2, 3})}));
  BOOST_TEST(view.number().value == 0u);

  view_change_protocol.enter_view(view_change_protocol.take_new_view());
  BOOST_TEST(view.number().value == 2u);
  BOOST_TEST(sent<Prepare>() == 1u);  // for the null request; the other body is missing
  normal_case.add_body(slot(2), batch(2));
  BOOST_TEST(sent<Prepare>() == 2u);
}

BOOST_AUTO_TEST_CASE(a_quorum_of_view_changes_begins_no_view_by_itself) {
  view_change_protocol.ask_for_view(ViewNumber(1));
  view_change_protocol.on_view_change(view_change(2, 1));
  BOOST_TEST(!view_change_protocol.lead_view(false));
  view_change_protocol.on_view_change(view_change(3, 1));
  BOOST_TEST(view.is_changing());
  BOOST_TEST(view_change_protocol.lead_view(false));
  BOOST_TEST(!view.is_changing());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::paper_test
