// Raft in the simulated world: seeded swarms, and scenarios that each show one part of it at work.
//   breakwater sim --engine raft --seeds A..B --replicas mixed
#include <boost/test/unit_test.hpp>

#include "lab/raft/oracles.hpp"
#include "lab/scenario/draw/draw.hpp"
#include "lab/scenario/simulate.hpp"
#include "raft/messages.hpp"
#include "replica/replica.hpp"
#include "store/layout.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/filters.hpp"
#include "tests/support/sample.hpp"

namespace breakwater::sim::raft_test {
namespace {

scenario::DrawOptions raft_worlds(scenario::Profile profile) {
  scenario::DrawOptions options;
  options.engine = "raft";
  options.replicas = 0;
  options.profile = profile;
  return options;
}

void expect_clean(scenario::Profile profile, std::uint64_t seeds, const char* more) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const RunResult outcome = scenario::run_under_oracles(scenario::draw_scenario(seed, raft_worlds(profile)));
    if (!outcome.violation) continue;
    BOOST_ERROR("seed " << seed << ": " << outcome.violation->property << ": " << outcome.violation->detail
                        << "\nrerun: breakwater sim --engine raft --replicas mixed " << more << "--seed " << seed);
  }
}

// A group of three and its oracles. The test injects the faults.
struct Group {
  explicit Group(std::uint64_t log_window = 32, std::uint64_t snapshot_lag = 256)
      : world(options(log_window, snapshot_lag)) {
    world.hooks().on_send = [this](std::uint64_t, std::uint32_t, std::uint32_t, const Message& m) {
      ++sent[std::string(m.name())];
    };
    world.observe(oracles);
    BOOST_REQUIRE(world.run_until([&] { return leader().has_value(); }, 10'000));
  }
  ~Group() {
    BOOST_TEST(!oracles.violation().has_value(),
               (oracles.violation() ? oracles.violation()->property + ": " + oracles.violation()->detail : ""));
    BOOST_TEST(world.violation().empty(), world.violation());
  }
  static ClusterOptions options(std::uint64_t log_window, std::uint64_t snapshot_lag) {
    ClusterOptions o;
    o.engine = "raft";
    o.replicas = 3;
    o.log_window = log_window;
    o.snapshot_lag = snapshot_lag;
    return o;
  }

  std::optional<std::uint32_t> leader() {
    std::optional<std::uint32_t> found;
    ViewNumber term;
    for (std::uint32_t id = 0; id < 3; ++id) {
      if (!world.host(id).is_up() || world.host(id).status().role != ReplicaRole::leader ||
          world.host(id).status().view < term)
        continue;
      found = id;
      term = world.host(id).status().view;
    }
    return found;
  }
  std::uint32_t follower() { return (*leader() + 1) % 3; }
  // Opens a class once, then sells `count` of its suites.
  void sell(std::uint32_t count) {
    if (sold == 0) {
      world.clients().submit(0, booking::Open{"V", "A", 500, {}});
      expect_answered();
    }
    for (std::uint32_t i = 0; i < count; ++i) {
      ++sold;
      world.clients().submit(1 + sold % 16, booking::Reserve{{{"V"}, std::nullopt, "A"}, std::to_string(sold)});
      world.run_for(20);
    }
  }
  void expect_answered() {
    BOOST_TEST(world.run_until([&] { return world.all_answered(); }, 30'000));
  }
  // Keeps a follower down while `count` suites are sold, then restarts it. Returns its id.
  std::uint32_t let_a_follower_miss(std::uint32_t count) {
    const std::uint32_t late = follower();
    world.host(late).crash();
    sell(count);
    expect_answered();
    world.host(late).restart();
    expect_one_state();
    return late;
  }
  void expect_one_state() {
    BOOST_TEST(world.run_until(
        [&] {
          for (std::uint32_t id = 0; id < 3; ++id) {
            if (!world.host(id).is_up() || world.host(id).replica().executed() != world.host(0).replica().executed())
              return false;
          }
          return true;
        },
        30'000));
    for (std::uint32_t id = 1; id < 3; ++id) {
      BOOST_TEST(world.host(id).replica().state_digest() == world.host(0).replica().state_digest());
    }
  }

  RaftOracles oracles;
  Cluster world;
  std::map<std::string, std::uint64_t> sent;
  std::uint32_t sold = 0;
};

BOOST_AUTO_TEST_SUITE(raft_worlds_suite)

BOOST_AUTO_TEST_CASE(clients_that_reach_one_follower_write_and_read) {
  Group group;
  const std::uint32_t leader = *group.leader();
  const std::set blocked{ReplicaId(leader), ReplicaId((leader + 1) % 3)};
  group.world.faults().set_rules({{.to = blocked, .client_messages = {adversary::ClientMessage::request}},
                                  {.from = blocked, .client_messages = {adversary::ClientMessage::reply}}});
  group.sell(20);
  group.expect_answered();
  const SequenceNumber last = group.world.host(leader).replica().executed();
  group.world.clients().submit(2, booking::Show{std::nullopt, std::nullopt, "1"});
  group.expect_answered();
  BOOST_TEST(group.sent["read-index"] == 1u);
  BOOST_TEST(group.world.host(leader).replica().executed() == last);
  group.world.network().links().set_loss(10, 10);
  group.sell(20);
  group.expect_answered();
  group.expect_one_state();
}

BOOST_AUTO_TEST_CASE(every_seed_is_safe_and_then_live) {
  expect_clean(scenario::Profile::mixed, testing::by_tier(20, 60), "");
}

BOOST_AUTO_TEST_CASE(brutal_seeds) {
  expect_clean(scenario::Profile::brutal, testing::by_tier(10, 30), "--profile brutal ");
}

BOOST_AUTO_TEST_CASE(damaged_stores_are_repaired) {
  expect_clean(scenario::Profile::damage, testing::by_tier(10, 30), "--profile damage ");
}

// The canary: if one vote counts as a majority, working checkers must object.
BOOST_AUTO_TEST_CASE(the_canary_fails) {
  std::set<std::string> properties;
  for (std::uint64_t seed = 1; seed <= 60 && !properties.contains("election-safety"); ++seed) {
    scenario::Scenario plan = scenario::draw_scenario(seed, raft_worlds(scenario::Profile::brutal));
    plan.options.weakened_quorum = 1;
    if (const auto violation = scenario::run_under_oracles(plan).violation) properties.insert(violation->property);
  }
  BOOST_TEST(properties.contains("election-safety"));
}

BOOST_AUTO_TEST_CASE(a_calm_group_keeps_its_leader) {
  Group group;
  group.sell(50);
  group.expect_answered();
  group.expect_one_state();
  BOOST_TEST(group.world.host(*group.leader()).status().view.value == 1u);
}

BOOST_AUTO_TEST_CASE(a_dead_leader_is_replaced_and_nothing_is_forgotten) {
  Group group;
  group.sell(20);
  const std::uint32_t first = *group.leader();
  group.world.host(first).crash();
  group.sell(20);
  group.expect_answered();
  BOOST_TEST(*group.leader() != first);
  group.world.host(first).restart();
  group.expect_one_state();
}

// The minority's leader steps down, accepts nothing, and resurrects nothing.
BOOST_AUTO_TEST_CASE(a_leader_without_a_majority_steps_down) {
  Group group;
  group.sell(5);
  group.expect_answered();
  const std::uint32_t stale = *group.leader();
  testing::keep_from(group.world, stale);
  const SequenceNumber before = group.world.host(stale).status().chosen;
  BOOST_TEST(
      group.world.run_until([&] { return group.world.host(stale).status().role != ReplicaRole::leader; }, 10'000));
  group.sell(5);
  group.expect_answered();
  BOOST_TEST(group.world.host(stale).status().chosen == before);
  group.world.network().heal();
  group.expect_one_state();
}

// Pre-vote: a follower that was cut off does not depose the leader when it returns.
BOOST_AUTO_TEST_CASE(an_isolated_follower_disturbs_nobody) {
  Group group;
  const std::uint32_t leader = *group.leader();
  testing::keep_from(group.world, group.follower());
  group.world.run_for(20'000);
  group.world.network().heal();
  group.sell(5);
  group.expect_answered();
  BOOST_TEST(*group.leader() == leader);
  BOOST_TEST(group.world.host(leader).status().view.value == 1u);
}

BOOST_AUTO_TEST_CASE(a_follower_behind_the_memory_gets_slots_from_the_archive) {
  Group group(8);
  group.let_a_follower_miss(60);
  BOOST_TEST(group.sent["committed-slot"] > 0u);
  BOOST_TEST(group.sent["install-snapshot"] == 0u);
}

// A snapshot would cost the follower its own archive.
BOOST_AUTO_TEST_CASE(a_new_leader_asks_what_a_follower_has_before_it_offers_a_snapshot) {
  Group group(8, 64);
  group.sell(100);
  group.expect_answered();
  const std::uint32_t late = group.follower();
  group.world.host(late).crash();
  const std::uint32_t deposed = *group.leader();
  group.world.host(deposed).crash();
  group.world.host(deposed).restart();
  BOOST_TEST_REQUIRE(group.world.run_until([&] { return group.leader().has_value(); }, 10'000));
  group.sell(30);
  group.expect_answered();
  group.world.host(late).restart();
  group.expect_one_state();
  BOOST_TEST(group.sent["committed-slot"] > 0u);
  BOOST_TEST(group.sent["install-snapshot"] == 0u);
  BOOST_TEST(group.world.host(late).store().get(Table::archive, sequence_key(SequenceNumber(1))).value().has_value());
}

BOOST_AUTO_TEST_CASE(a_follower_far_behind_gets_a_snapshot) {
  Group group(8, 16);
  const std::uint32_t late = group.let_a_follower_miss(80);
  BOOST_TEST(group.sent["install-snapshot"] > 0u);
  // The follower restarts from the state that it installed.
  group.world.host(late).crash();
  group.world.host(late).restart();
  group.sell(10);
  group.expect_answered();
  group.expect_one_state();
}

// Read-index: a read takes no slot, and sees everything that was answered before it was asked.
BOOST_AUTO_TEST_CASE(reads_take_no_slot) {
  Group group;
  group.sell(3);
  group.expect_answered();
  const SequenceNumber before = group.world.host(*group.leader()).status().chosen;
  const std::size_t call = group.world.clients().submit(2, booking::Show{std::nullopt, std::nullopt, "3"});
  group.expect_answered();
  BOOST_REQUIRE(group.world.clients().submission(call).result.has_value());
  BOOST_TEST(group.world.clients().submission(call).result->accepted);
  BOOST_TEST(group.world.host(*group.leader()).status().chosen == before);
}

// Otherwise a client that reads endlessly would take the time of all others.
BOOST_AUTO_TEST_CASE(a_burst_of_reads_is_ordered_in_slots) {
  Group group;
  group.sell(3);
  group.expect_answered();
  const SequenceNumber before = group.world.host(*group.leader()).status().chosen;
  for (int i = 0; i < 64; ++i) group.world.clients().submit(2, booking::Show{std::nullopt, std::nullopt, "3"});
  group.expect_answered();
  BOOST_TEST(group.world.host(*group.leader()).status().chosen > before);
}

// The state's time is that of the last slot. A read without a slot must still see that a hold has expired since.
BOOST_AUTO_TEST_CASE(a_read_knows_what_has_ended_since_the_last_slot) {
  Group group;
  group.sell(1);
  group.world.clients().submit(1, booking::Hold{{{"V"}, std::nullopt, "A"}, "700", 2});
  group.world.clients().submit(2, booking::Acquire{"J", "somebody", 2});
  group.expect_answered();
  const auto show = [&](const booking::Command& command) {
    const std::size_t call = group.world.clients().submit(3, command);
    group.expect_answered();
    return *group.world.clients().submission(call).result;
  };
  const booking::Show of_booking{std::nullopt, std::nullopt, "700"};
  const SequenceNumber before = group.world.host(*group.leader()).status().chosen;
  BOOST_TEST(show(of_booking).accepted);
  BOOST_TEST(std::get<booking::JobView>(show(booking::ShowJob{"J"}).view).lease.has_value());
  BOOST_TEST(group.world.host(*group.leader()).status().chosen == before);
  group.world.run_for(3'000);
  BOOST_TEST(show(of_booking).reason == booking::Reason::hold_expired);
  BOOST_TEST(!std::get<booking::JobView>(show(booking::ShowJob{"J"}).view).lease.has_value());
}

// --- clocks

constexpr std::int64_t kYearUs = 365ll * 86400 * 1'000'000;

// Running holds continue, and new holds last as long as they should.
void expect_time_goes_on(Group& group, std::uint64_t running) {
  group.world.clients().submit(2, booking::Hold{{{"V"}, std::nullopt, "A"}, std::to_string(running + 1), 2});
  group.expect_answered();
  group.world.run_for(3'000);
  const auto outcome_of = [&](std::uint64_t number) {
    const std::size_t call =
        group.world.clients().submit(3, booking::Show{std::nullopt, std::nullopt, std::to_string(number)});
    group.expect_answered();
    return *group.world.clients().submission(call).result;
  };
  BOOST_TEST(outcome_of(running).accepted);
  BOOST_TEST(outcome_of(running + 1).reason == booking::Reason::hold_expired);
}

BOOST_AUTO_TEST_CASE(a_leader_whose_clock_jumps_steps_down_and_says_why) {
  for (const std::int64_t ahead_us : {kYearUs, -kYearUs, std::int64_t{6'000'000}}) {
    Group group;
    group.sell(1);
    group.world.clients().submit(1, booking::Hold{{{"V"}, std::nullopt, "A"}, "700", 600});
    group.expect_answered();
    const std::uint32_t skewed = *group.leader();
    group.world.host(skewed).condition().clock_skew_us = ahead_us;
    group.world.run_for(2 * kTickMs);
    BOOST_TEST(group.world.host(skewed).status().role != ReplicaRole::leader);
    expect_time_goes_on(group, 700);
    BOOST_TEST(*group.leader() != skewed);
    const std::string why = group.world.host(skewed).status().waiting_for;
    BOOST_TEST(why.contains(ahead_us > 0 ? "s ahead of that of replica" : "s behind that of replica"), why);
    // Now the majority needs the replica with the bad clock. Nobody leads until that clock is fixed.
    group.world.host(*group.leader()).crash();
    group.sell(1);
    group.world.run_for(5'000);
    BOOST_TEST(!group.world.all_answered());
    group.world.host(skewed).condition().clock_skew_us = 0;
    group.expect_answered();
    BOOST_TEST(group.world.host(skewed).status().waiting_for.empty(), group.world.host(skewed).status().waiting_for);
  }
}

BOOST_AUTO_TEST_CASE(a_leader_whose_clock_stands_still_steps_down) {
  Group group;
  group.sell(1);
  group.world.clients().submit(1, booking::Hold{{{"V"}, std::nullopt, "A"}, "700", 600});
  group.expect_answered();
  const std::uint32_t skewed = *group.leader();
  fault::inject(group.world, fault::FreezeClock{ReplicaId(skewed)});
  BOOST_TEST(group.world.run_until([&] { return group.leader() && *group.leader() != skewed; }, 10'000));
  expect_time_goes_on(group, 700);
}

// Clocks that are all wrong drive the agreed time ahead. That time never runs back, so it waits for the clocks.
BOOST_AUTO_TEST_CASE(a_group_whose_time_was_driven_ahead_goes_on) {
  Group group;
  group.sell(3);
  for (std::uint32_t id = 0; id < 3; ++id) group.world.host(id).condition().clock_skew_us = kYearUs;
  group.sell(3);
  group.expect_answered();
  for (std::uint32_t id = 0; id < 3; ++id) group.world.host(id).condition().clock_skew_us = 0;
  group.sell(3);
  group.expect_answered();
  const std::size_t call = group.world.clients().submit(1, booking::Hold{{{"V"}, std::nullopt, "A"}, "700", 600});
  group.expect_answered();
  BOOST_TEST(group.world.clients().submission(call).result->accepted);
  group.expect_one_state();
}

// A leader that was deposed without knowing it confirms no read.
BOOST_AUTO_TEST_CASE(a_cut_off_leader_answers_no_read) {
  Group group;
  group.sell(3);
  group.expect_answered();
  const std::uint32_t stale = *group.leader();
  testing::keep_from(group.world, stale);
  const std::size_t call = group.world.clients().submit(2, booking::Show{std::nullopt, std::nullopt, "3"});
  group.world.run_for(250);  // before its client asks the others
  BOOST_TEST(!group.world.clients().submission(call).result.has_value());
  group.expect_answered();
  group.world.network().heal();
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::sim::raft_test
