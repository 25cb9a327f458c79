// Whole groups that rotate their primary: what that costs, and who gets no turn (docs/design/timing.md, "Judging the
// primary").
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"
#include "tests/system/hazards/fixture.hpp"

namespace breakwater::hazards::rotation_test {
namespace {

struct Observed {
  std::uint64_t answers = 0, longest_wait_ms = 0;
  std::set<ViewChangeReason> reasons;  // for which correct replicas left views
};

// Each of `clients` desks keeps one request in flight for `ms`.
Observed load(Fixture& fixture, std::uint32_t clients, std::uint64_t ms) {
  Observed observed;
  std::map<std::uint32_t, std::size_t> open;
  for (const std::uint64_t end = fixture.now_ms() + ms; fixture.now_ms() < end; fixture.run_for(10)) {
    for (std::uint32_t client = 1; client <= clients; ++client) {
      if (open.contains(client) && fixture.clients().submission(open[client]).is_open) continue;
      observed.answers += open.count(client);
      open[client] = fixture.reserve(client, fixture.clients().submissions());
    }
    observed.longest_wait_ms = std::max(observed.longest_wait_ms, fixture.clients().longest_wait_ms());
    for (const std::uint32_t id : fixture.correct()) {
      if (fixture.host(id).is_up() && fixture.host(id).status().view > ViewNumber(0))
        observed.reasons.insert(fixture.host(id).status().view_change_reason);
    }
  }
  return observed;
}

sim::ClusterOptions with_term(sim::ClusterOptions options, std::uint64_t ms) {
  options.primary_term_ticks = ms / sim::kTickMs;
  return options;
}

BOOST_AUTO_TEST_SUITE(rotation)

BOOST_AUTO_TEST_CASE(a_healthy_group_hands_over_as_planned_and_no_client_waits_for_its_timeout) {
  for (const std::uint32_t n : {4u, 7u}) {
    Fixture fixture(with_term(group_of(n), 500));
    const Observed observed = load(fixture, 2, 4200);
    BOOST_TEST(fixture.highest_view() >= 8u);
    BOOST_TEST(observed.reasons == std::set{ViewChangeReason::planned_hand_over});
    BOOST_TEST(observed.longest_wait_ms < 300u);
    fixture.run_for(5000);
    const std::uint64_t idle_view = fixture.highest_view();
    fixture.run_for(20'000);
    BOOST_TEST(fixture.highest_view() == idle_view);
  }
}

BOOST_AUTO_TEST_CASE(rotation_costs_less_than_five_percent_at_a_round_trip_of_200_ms) {
  const auto answers = [](std::uint64_t term_ms, std::uint64_t hand_overs) {
    sim::ClusterOptions options = with_term(group_of(4), term_ms);
    options.min_delay_ms = options.max_delay_ms = 100;
    options.checkpoint_interval = 128;
    options.log_window = 512;
    options.checks_all_invariants = false;
    Fixture fixture(options);
    const Observed observed = load(fixture, 8, 42'000);
    BOOST_TEST(fixture.highest_view() == hand_overs);
    return observed.answers;
  };
  BOOST_TEST(100 * answers(20'000, 2) >= 95 * answers(1'000'000, 0));
}

// Nobody but the primary sees a request before it is proposed.
BOOST_AUTO_TEST_CASE(a_primary_that_answers_just_before_the_clients_timeout_is_replaced_within_its_term) {
  Fixture fixture(with_term(group_of(4, {{0, "slow:delay_ms=250"}}), 5000));
  BOOST_TEST(load(fixture, 1, 3500).reasons.empty());
  BOOST_TEST(load(fixture, 1, 1000).reasons.contains(ViewChangeReason::primary_overstays));
  BOOST_TEST(fixture.highest_view() == 1u);
}

BOOST_AUTO_TEST_CASE(silent_and_convicted_replicas_cost_no_term) {
  Fixture fixture(with_term(group_of(7, {{2, "silent"}, {3, "double-vote"}}), 1500));
  const Observed observed = load(fixture, 1, 9000);
  BOOST_TEST(fixture.accused().contains(3));
  for (const auto& begun : fixture.wire_of<pbft::NewView>()) BOOST_TEST(begun->sender().value != 3u);
  BOOST_TEST(fixture.highest_view() >= 7u);
  BOOST_TEST(observed.reasons == std::set{ViewChangeReason::planned_hand_over});
  BOOST_TEST(observed.longest_wait_ms < 300u);
}

BOOST_AUTO_TEST_CASE(a_replica_with_a_wrong_clock_or_without_input_declines_its_turn) {
  for (const bool has_wrong_clock : {true, false}) {
    Fixture fixture(with_term(group_of(4), 1500));
    if (has_wrong_clock) fixture.host(2).condition().clock_skew_us = 60'000'000;
    else fixture.rule([](ReplicaId, ReplicaId to, const Message&) { return to != ReplicaId(2); });
    BOOST_TEST(load(fixture, 1, 5000).longest_wait_ms < 300u);
    BOOST_TEST(fixture.highest_view() >= 4u);
  }
}

BOOST_AUTO_TEST_CASE(five_dead_replicas_in_a_row_cost_one_timeout) {
  for (const bool have_started : {true, false}) {
    Fixture fixture(group_of(16));
    if (have_started) fixture.open();
    for (std::uint32_t id = 0; id < 5; ++id) fixture.host(id).crash();
    fixture.reserve(1, 1);
    BOOST_TEST(fixture.answered(3000));
    BOOST_TEST(fixture.highest_view() == 5u);
  }
}

// Replica 1 talks to some replicas only, so they disagree on whether to skip it.
BOOST_AUTO_TEST_CASE(a_group_that_disagrees_on_whom_to_skip_goes_on) {
  for (const Ids& hearing : {Ids{0}, Ids{2}, Ids{0, 2}, Ids{2, 3}}) {
    Fixture fixture(with_term(group_of(4, {{1, kScripted}}), 3000));
    fixture.rule([&](ReplicaId from, ReplicaId to, const Message&) {
      return from != ReplicaId(1) || hearing.contains(to.value);
    });
    BOOST_TEST(load(fixture, 1, 12'000).longest_wait_ms < 7000u);
    BOOST_TEST(fixture.highest_view() >= 3u);
    BOOST_TEST(fixture.heals_and_converges());
  }
}

BOOST_AUTO_TEST_CASE(a_liar_cannot_shorten_the_terms_of_others) {
  for (const char* strategy : {"accuse", "view-flood"}) {
    Fixture fixture(with_term(group_of(4, {{3, strategy}}), 2000));
    load(fixture, 1, 1500);  // the primary may resign in the last fifth
    BOOST_TEST(fixture.highest_view() == 0u, strategy);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::hazards::rotation_test
