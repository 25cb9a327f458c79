// The parts in pbft/liveness/.
#include "pbft/limits.hpp"
#include "tests/pbft/parts/parts.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::testing::liveness_test {

struct Backup : LivenessParts {
  using LivenessParts::LivenessParts;

  Status status_of(std::uint32_t id) const { return Status(ReplicaId(id)); }
  void wait(std::uint64_t ticks) {
    for (; ticks > 0; --ticks) pacemaker.tick(clock.tick(AgreedTime(kNowUs)));
  }
  void fetch_and_install(std::uint64_t n) {
    checkpoints.make_stable(stable_at(n));
    state_fetch.consider_fetch();
    state_fetch.fetched(slot(n), true);
    BOOST_REQUIRE(outbox.take().install.has_value());
    state_fetch.installed(true);
  }
};

struct Primary : Backup {
  Primary() : Backup(0) {}
};

BOOST_FIXTURE_TEST_SUITE(liveness_parts, Backup)

BOOST_AUTO_TEST_CASE(a_peer_comes_back_after_a_silence_or_a_restart) {
  Status status = status_of(2);
  status.number = 7;
  BOOST_TEST(peers.record(status));
  BOOST_TEST(!peers.record(status));
  pass(2 * config.idle_status_interval_ticks);
  BOOST_TEST(!peers.hears_quorum());
  BOOST_TEST(peers.record(status));
  status.number = 1;
  BOOST_TEST(peers.record(status));
}

BOOST_AUTO_TEST_CASE(a_request_is_relayed_unless_it_is_proposed_without_a_gap) {
  normal_case.accept(proposal(0, 1, batch(1)->digest), batch(1));
  normal_case.accept(proposal(0, 3, batch(3)->digest), batch(3));
  requests.note_proposals();
  requests.submit(request(1, 1));
  BOOST_TEST(sent<RelayedRequest>() == 0u);
  requests.submit(request(1, 3));
  BOOST_TEST(sent<RelayedRequest>() == 1u);
}

BOOST_FIXTURE_TEST_CASE(a_primary_leaves_the_last_interval_of_its_window_unused, Primary) {
  execute_up_to(23);
  for (const std::uint64_t number : {24, 25}) {
    requests.submit(request(2, number));
    proposer.propose_batches();
    execute_up_to(24);
  }
  BOOST_TEST(sent<PrePrepare>() == 1u);
  BOOST_TEST(voter.first_unused().value == 25u);
}

BOOST_AUTO_TEST_CASE(an_early_proposal_waits_for_its_turn) {
  const auto far = pre_prepare(0, config.pipeline + 1, batch(1));
  BOOST_TEST(!early.may_vote_on(far->sequence()));
  early.hold(*far);
  BOOST_TEST(text_of(early.refusal(*far)) == "duplicate");
  BOOST_TEST(text_of(early.refusal(*pre_prepare(0, 41, batch(1)))) == "outside_watermarks");
  BOOST_TEST(!early.take_due());
  execute_up_to(1);
  BOOST_TEST(early.take_due() != nullptr);
}

BOOST_AUTO_TEST_CASE(a_state_is_fetched_only_from_a_whole_window_behind) {
  checkpoints.make_stable(stable_at(24));
  state_fetch.consider_fetch();
  BOOST_TEST(!state_fetch.is_fetching());

  fetch_and_install(32);
  BOOST_TEST(decisions.executed().value == 32u);
  checkpoints.resume_voting();
  BOOST_TEST(sent<Checkpoint>() == 1u);
}

BOOST_AUTO_TEST_CASE(an_installed_state_does_not_let_an_old_copy_vote_again) {
  mode.stop_as_old_copy("it lacks a vote");
  fetch_and_install(32);
  BOOST_TEST(mode.needs_repair());
}

BOOST_AUTO_TEST_CASE(a_peer_that_is_ahead_becomes_the_donor_after_a_pause) {
  BOOST_TEST(!catch_up.tick());
  Status ahead = status_of(3);
  ahead.decided = slot(2);
  peers.record(ahead);
  BOOST_TEST(!catch_up.tick());
  pass(kProposalTicks);
  BOOST_TEST(catch_up.tick().value().value == 3u);
}

BOOST_AUTO_TEST_CASE(a_body_that_is_known_from_a_vote_is_checked_as_its_proposal) {
  normal_case.on_prepare(*prepare(2, 0, 1, batch(1)->digest));
  BOOST_TEST(catch_up.wanted_batches().size() == 1u);
  BOOST_TEST(catch_up.as_proposal(BatchBody(ReplicaId(2), batch(1))) != nullptr);
  BOOST_TEST(!catch_up.as_proposal(BatchBody(ReplicaId(2), batch(2))));
}

BOOST_AUTO_TEST_CASE(the_pacemaker_needs_another_complaint_and_changes_no_view) {
  requests.submit(request(1, 1));
  wait(config.view_change_timeout_ticks);
  BOOST_TEST(pacemaker.complains());
  BOOST_TEST(!pacemaker.departure());

  Status complaint = status_of(2);
  complaint.suspects_primary = true;
  peers.record(complaint);
  BOOST_TEST(pacemaker.departure().value().reason == ViewChangeReason::request_timeout);
  BOOST_TEST(view.number().value == 0u);
}

BOOST_AUTO_TEST_CASE(a_resignation_is_passed_on_and_does_not_choose_the_successor) {
  view_change_log.add_header(view_change(0, 7)->header);
  const Departure departure = pacemaker.departure().value();
  BOOST_TEST(departure.next.value == 1u);
  BOOST_TEST(departure.resignation.has_value());
  mode.quarantine("its state is wrong");
  BOOST_TEST(!pacemaker.departure());
}

BOOST_AUTO_TEST_CASE(statuses_come_faster_while_something_is_outstanding) {
  const auto statuses_in = [&](std::uint64_t ticks) {
    const std::uint64_t before = statuses.last_number();
    for (; ticks > 0; --ticks, pass(1)) statuses.tick();
    return statuses.last_number() - before;
  };
  BOOST_TEST(statuses_in(config.idle_status_interval_ticks) == 1u);
  requests.submit(request(1, 1));
  BOOST_TEST(statuses_in(5 * config.status_interval_ticks) == 5u);
}

BOOST_AUTO_TEST_CASE(a_vote_is_sent_again_only_when_an_echo_shows_that_it_is_lost) {
  normal_case.accept(proposal(0, 1, batch(1)->digest), batch(1));
  statuses.send();
  Status lacking = status_of(2);
  for (const std::uint64_t echo : {0, 1}) {
    outbox.take();
    lacking.echo = echo;
    retransmitter.on_status(lacking, false);
    BOOST_TEST(sent<Prepare>() == echo);
  }
}

BOOST_AUTO_TEST_CASE(only_an_own_statement_that_the_store_lacks_shows_an_old_copy) {
  config.rollback_detection_ticks = 50;
  view_change_protocol.ask_for_view(ViewNumber(2));
  BOOST_TEST(text_of(rollback.refusal(*view_change(1, 2))) == "from_self");
  BOOST_TEST(text_of(rollback.refusal(*view_change(1, 3))) == "admitted");
  rollback.on_own_statement(*view_change(1, 3));
  BOOST_TEST(mode.state() == Mode::State::old_copy);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::liveness_test
