// Primaries that lie, stay silent, delay or censor (hazards 1 to 6 of the table in docs/contribute/hazards.md).
#include <boost/test/unit_test.hpp>

#include "lab/fault/fault.hpp"
#include "pbft/messages.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/engine_rig.hpp"
#include "tests/system/hazards/fixture.hpp"
#include "tests/system/hazards/lenient.hpp"

using namespace breakwater;
using namespace breakwater::hazards;
using breakwater::testing::EngineRig;

BOOST_AUTO_TEST_SUITE(primary)

// Three bookings compete for two suites. If both proposals were decided, a suite would be sold twice.
static void sell_out(Fixture& fixture) {
  fixture.open(2);
  for (std::uint32_t client = 1; client <= 3; ++client) fixture.reserve(client, 100 + client);
}

BOOST_AUTO_TEST_CASE(hazard_01_two_batches_for_one_slot) {
  Fixture fixture(group_of(4, {{0, "equivocate"}}));
  sell_out(fixture);
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.violation() == "");
  BOOST_TEST(fixture.double_sale() == "");
  BOOST_TEST(fixture.everybody_accuses(0, "conflicting_pre_prepares"));
  BOOST_TEST(fixture.accused() == Ids{0});
  BOOST_TEST(fixture.highest_view() == 1u);
  BOOST_TEST(fixture.now_ms() < 2000u);  // the proof ended the view at once, without a timer
  BOOST_TEST(fixture.heals_and_converges());
}

BOOST_AUTO_TEST_CASE(hazard_01_bites_when_a_quorum_is_one_vote_too_small) {
  Fixture fixture(group_of(4, {{0, "equivocate"}}, 2));
  sell_out(fixture);
  fixture.run_for(1000);
  BOOST_TEST(fixture.violation().find("agreement violated") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(hazard_02_proposal_beyond_the_window) {
  Fixture fixture(group_of(4, {{0, kScriptedAfterOpening}}));
  fixture.open();
  const std::uint64_t beyond[] = {1000, ~std::uint64_t{0} - 1, ~std::uint64_t{0}};
  for (const std::uint64_t n : beyond) {
    fixture.broadcast_as(0, fixture.pre_prepare(0, 0, n, fixture.batch({fixture.reserve_request(9, n, 500)})));
  }
  // Within the window, leaving a gap: slot 4 prepares, 2 and 3 are never proposed.
  const BatchPtr far = fixture.batch({fixture.reserve_request(9, 1, 501)});
  fixture.broadcast_as(0, fixture.pre_prepare(0, 0, 4, far));
  fixture.run_for(100);
  BOOST_TEST(fixture.rejected_anywhere(RejectReason::outside_watermarks) == 3 * std::size(beyond));  // it did arrive
  fixture.reserve(1, 101);
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.heals_and_converges());
  BOOST_TEST(fixture.highest_view() >= 1u);
  const auto slots = fixture.archive(1);
  BOOST_REQUIRE(slots.size() >= 4u);
  BOOST_TEST(slots[1].batch == nullptr);  // null requests
  BOOST_TEST(slots[2].batch == nullptr);
  BOOST_REQUIRE(slots[3].batch != nullptr);
  BOOST_TEST(slots[3].batch->digest == far->digest);
}

BOOST_AUTO_TEST_CASE(hazard_03_silent_primary_then_f_in_a_row) {
  Fixture one(group_of(4, {{0, "silent"}}));
  one.open();
  BOOST_TEST(one.all_answered());
  BOOST_TEST(one.highest_view() == 1u);
  Fixture row(group_of(7, {{0, "silent"}, {1, "silent"}}));
  row.open();
  BOOST_TEST(row.all_answered());
  BOOST_TEST(row.highest_view() == 2u);  // within f+1 view changes
  BOOST_TEST(row.accused().empty());     // silence is not evidence
  BOOST_TEST(row.heals_and_converges());
}

BOOST_AUTO_TEST_CASE(hazard_03_bites_when_one_more_is_silent) {
  Fixture fixture(group_of(4, {{0, "silent"}, {1, "silent"}}));
  fixture.open();
  BOOST_TEST(!fixture.all_answered());  // with f+1 such liars, liveness fails
  BOOST_TEST(fixture.violation() == "");
}

// The primary delays each proposal by 45 % of the timeout, so no timer expires. Returns whether it keeps the lead.
static bool slow_primary_stays(std::uint64_t term_ticks) {
  sim::ClusterOptions options = group_of(4, {{0, "slow:delay_ms=900"}});
  options.primary_term_ticks = term_ticks;
  Fixture fixture(options);
  for (std::uint64_t booking = 1; fixture.now_ms() < 24'000; ++booking) {
    fixture.reserve(1, booking);
    BOOST_TEST_REQUIRE(fixture.answered());
  }
  BOOST_TEST(fixture.accused().empty());  // slowness is not evidence
  return fixture.highest_view() == 0;
}

BOOST_AUTO_TEST_CASE(hazard_04_slow_primary_just_under_the_timeout) { BOOST_TEST(!slow_primary_stays(2000)); }

BOOST_AUTO_TEST_CASE(hazard_04_bites_when_terms_do_not_end) { BOOST_TEST(slow_primary_stays(1'000'000)); }

// A correct backup pauses now and then, and f liars send the primary nothing. So the primary cannot decide in time, or
// its window is full. The liars blame it for that. The group is slower than usual then, which may end as many
// views as the budget for that allows. But no request timer may expire.
BOOST_AUTO_TEST_CASE(hazard_04_correct_primary_is_not_blamed_for_what_others_keep_from_it) {
  for (const std::uint32_t replicas : {4u, 7u}) {
    std::map<std::uint32_t, std::string> byzantine{{replicas - 1, "accuse"}};
    if (replicas == 7) byzantine[5] = "silent";
    sim::ClusterOptions options = group_of(replicas, std::move(byzantine));
    options.primary_term_ticks = 3000;  // longer than this test
    Fixture fixture(options);
    fixture.open(8000);
    std::uint64_t served = 0;
    for (int pauses = 0; pauses < 6; ++pauses) {
      fault::inject(fixture, fault::Pause{ReplicaId(2), 1000});
      for (const std::uint64_t end = fixture.now_ms() + 2'500; fixture.now_ms() < end; served += 4) {
        for (std::uint32_t client = 1; client < 5; ++client) fixture.reserve(client, 300 + served + client);
        BOOST_TEST_REQUIRE(fixture.answered());
        BOOST_TEST(fixture.host(1).status().view_change_reason != ViewChangeReason::request_timeout);
      }
    }
    BOOST_TEST(fixture.highest_view() <= 3 * Quorums::byzantine(replicas).f);
    BOOST_TEST(fixture.heals_and_converges());
  }
}

// The primary behaves as if client 2 did not exist, and serves everybody else.
static bool censored_client_is_served(Fixture& fixture, const std::vector<std::uint32_t>& recipients) {
  fixture.rule([](ReplicaId, ReplicaId to, const Message& message) {
    const RequestPtr request = message.relayed_client_request();
    return to != ReplicaId(0) || request == nullptr || request->client != ClientId(2);
  });
  fixture.open(64);
  for (const std::uint32_t id : recipients)
    fixture.clients().send_request(fixture.reserve_request(2, 1, 202), ReplicaId(id));
  for (std::uint32_t i = 0; i < 40 && !fixture.has_executed(1, ClientId(2), 1); ++i) {
    fixture.reserve(1, 300 + i);  // others make progress all the while
    fixture.answered();
    fixture.run_for(200);
  }
  return fixture.has_executed(1, ClientId(2), 1);
}

BOOST_AUTO_TEST_CASE(hazard_05_censoring_primary) {
  Fixture fixture(group_of(4, {{0, kScripted}}));
  BOOST_TEST(censored_client_is_served(fixture, {1, 2, 3}));
  BOOST_TEST(fixture.highest_view() >= 1u);
  BOOST_TEST(fixture.heals_and_converges());
}

BOOST_AUTO_TEST_CASE(hazard_05_bites_when_too_few_replicas_run_a_timer) {
  Fixture fixture(group_of(4, {{0, kScripted}}));
  BOOST_TEST(!censored_client_is_served(fixture, {3}));  // one backup's timer is not enough: the client starves
  BOOST_TEST(fixture.host(1).status().view.value == 0u);
  BOOST_TEST(fixture.host(1).status().executed.value > 10u);
}

// The primary censors single requests, and serves all other requests of the same clients.
BOOST_AUTO_TEST_CASE(hazard_05_primary_that_leaves_out_requests) {
  Fixture fixture(group_of(4, {{0, "leave-out:every=7"}}));
  fixture.open(64);
  for (std::uint32_t i = 0; i < 20; ++i) fixture.reserve(1 + i % 2, 300 + i);
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.has_executed(1, ClientId(1), 7));
  BOOST_TEST(fixture.highest_view() == 1u);
  BOOST_TEST(fixture.heals_and_converges());
}

BOOST_AUTO_TEST_CASE(hazard_06_forged_booking) {
  Fixture fixture(group_of(4, {{0, "forge:from=2"}}));
  sell_out(fixture);
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.violation() == "");
  BOOST_TEST(fixture.forged_execution() == "");
  BOOST_TEST(fixture.everybody_accuses(0, "forged_request"));
  BOOST_TEST(fixture.rejected_anywhere(RejectReason::bad_nested_signature) > 0u);
  BOOST_TEST(fixture.highest_view() == 1u);
  BOOST_TEST(fixture.heals_and_converges());
}

BOOST_AUTO_TEST_CASE(hazard_06_bites_when_client_signatures_are_not_checked) {
  EngineRig rig(1);
  Request forged = *rig.request(1, 1);
  forged.signature = Signature{};
  const BatchPtr batch =
      make_batch(AgreedTime(EngineRig::kNowUs), {std::make_shared<const Request>(std::move(forged))});
  step_unchecked(rig, rig.pre_prepare(0, 1, batch));
  step_unchecked(rig, rig.prepare(2, 0, 1, batch->digest));
  for (const std::uint32_t id : {0u, 2u, 3u}) step_unchecked(rig, rig.commit(id, 0, 1, batch->digest));
  BOOST_REQUIRE(rig.executed.size() == 1u);
  const Request& executed = *rig.executed[0].batch->requests[0];
  BOOST_TEST(!rig.crypto().verifies({request_statement(rig.config.cluster, executed), executed.signature}));
}

BOOST_AUTO_TEST_SUITE_END()
