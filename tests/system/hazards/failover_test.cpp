// Closed connections replace a dead leader at once, and do not keep the views turning (docs/design/timing.md,
// "Failover").
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "lab/fault/fault.hpp"
#include "tests/support/assertions.hpp"
#include "tests/system/hazards/fixture.hpp"

namespace breakwater::hazards::failover_test {
namespace {

const auto kEngines = boost::unit_test::data::make({"pbft", "raft"});
constexpr std::uint64_t kAtOnceMs = 120;  // of simulated time; the shortest timeout is 500 ms

sim::ClusterOptions closing(const std::string& engine, sim::ClusterOptions options) {
  options.engine = engine;
  options.closes_links = true;
  options.primary_term_ticks = 1'000'000;  // no view ends as planned
  return options;
}

struct Group : Fixture {
  explicit Group(const sim::ClusterOptions& given) : Fixture(given) {
    open();
    run_for(100);
  }

  std::optional<std::uint32_t> leader() const {
    for (std::uint32_t id = 0; id < host_count(); ++id) {
      if (!host(id).is_up()) continue;
      if (is_leading(host(id).status().role) && host(id).status().cause != WaitCause::leader) return id;
    }
    return std::nullopt;
  }
  std::uint32_t after(std::uint32_t id) const { return (id + 1) % host_count(); }
  bool replaces(std::uint32_t old) {
    return run_until([&] { return leader().value_or(old) != old; }, kAtOnceMs);
  }
  bool books() {
    reserve(1, clients().submissions());
    return answered();
  }
  void close(std::uint32_t a, std::uint32_t b) {
    fault::inject(*this, fault::CutLink{ReplicaId(a), ReplicaId(b)});
    fault::inject(*this, fault::CutLink{ReplicaId(b), ReplicaId(a)});
  }
  void close_all_of(std::uint32_t a) {
    for (std::uint32_t b = after(a); b != a; b = after(b)) close(a, b);
  }
  // Lets links close 30 times, with a booking after each time. Returns how many views have passed.
  std::uint64_t flap(const std::function<void()>& close_links) {
    const std::uint64_t before = highest_view();
    for (int i = 0; i < 30; ++i) {
      close_links();
      run_for(100);
      network().links().state.heal();
      run_for(200);
      BOOST_REQUIRE(books());
    }
    return highest_view() - before;
  }
};

BOOST_AUTO_TEST_SUITE(failover)

BOOST_DATA_TEST_CASE(an_idle_group_replaces_one_dead_leader_after_the_other, kEngines, engine) {
  Group group(closing(engine, group_of(4)));
  for (int i = 0; i < 12; ++i) {
    const std::uint32_t old = group.leader().value();
    group.host(old).crash();
    BOOST_REQUIRE(group.replaces(old));
    BOOST_TEST(group.books());
    group.host(old).restart();
    group.run_for(1500);
  }
}

BOOST_DATA_TEST_CASE(the_successor_dies_too, kEngines* boost::unit_test::data::xrange(0u, 60u, 5u), engine, later_ms) {
  Group group(closing(engine, group_of(7)));
  const std::uint32_t old = group.leader().value();
  group.host(old).crash();
  group.run_for(later_ms);
  group.host(group.after(old)).crash();
  BOOST_TEST(group.run_until([&] { return group.leader().has_value(); }, 2 * kAtOnceMs));
  BOOST_TEST(group.books());
}

BOOST_AUTO_TEST_CASE(a_backup_reports_that_its_connection_to_the_primary_closed) {
  Group group(closing("pbft", group_of(4)));
  group.host(0).crash();
  BOOST_REQUIRE(group.replaces(0));
  std::multiset<ViewChangeReason> reasons;
  for (const std::uint32_t id : {1u, 2u, 3u}) reasons.insert(group.host(id).status().view_change_reason);
  BOOST_TEST(reasons.count(ViewChangeReason::primary_disconnected) > 0u);
  BOOST_TEST(reasons.count(ViewChangeReason::primary_left) == 0u);
}

BOOST_DATA_TEST_CASE(without_closed_links_only_a_hand_over_saves_the_timeout, kEngines, engine) {
  for (const bool hands_over : {false, true}) {
    sim::ClusterOptions options = closing(engine, group_of(4));
    options.closes_links = false;
    options.hands_over = hands_over;
    Group group(options);
    const std::uint32_t old = group.leader().value();
    fault::inject(group, fault::Crash{ReplicaId(old)});
    BOOST_TEST(group.replaces(old) == hands_over);
    BOOST_TEST(group.books());
  }
}

BOOST_DATA_TEST_CASE(a_flapping_link_ends_no_view, kEngines, engine) {
  Group group(closing(engine, group_of(4)));
  const std::uint32_t leader = group.leader().value();
  BOOST_TEST(group.flap([&] { group.close(leader, group.after(leader)); }) == 0u);
}

BOOST_DATA_TEST_CASE(a_restarting_proxy_ends_only_the_view_of_the_replica_behind_it, kEngines, engine) {
  Group group(closing(engine, group_of(4)));
  const std::uint32_t first = group.leader().value();
  BOOST_TEST(group.flap([&] { group.close_all_of(first); }) == 1u);
}

BOOST_DATA_TEST_CASE(a_restarting_proxy_of_all_links_ends_no_view_though_the_leader_returns_last, kEngines, engine) {
  Group group(closing(engine, group_of(4)));
  const std::uint32_t leader = group.leader().value();
  const auto restart_proxy = [&] {
    for (std::uint32_t id = 0; id < 4; ++id) group.close_all_of(id);
    group.run_for(50);
    group.network().links().state.heal();
    group.close_all_of(leader);
  };
  BOOST_TEST(group.flap(restart_proxy) == 0u);
}

BOOST_AUTO_TEST_CASE(a_liar_that_complains_and_closes_its_links_ends_no_view) {
  Group group(closing("pbft", group_of(4, {{3, "accuse"}})));
  BOOST_TEST(group.flap([&] { group.close_all_of(3); }) == 0u);
}

BOOST_AUTO_TEST_CASE(a_liar_and_a_flapping_link_end_at_most_the_views_of_its_two_ends) {
  Group group(closing("pbft", group_of(4, {{3, "accuse"}})));
  const std::uint64_t views = group.flap([&] { group.close(0, 1); });
  BOOST_TEST(views >= 1u);
  BOOST_TEST(views <= 2u);
}

BOOST_AUTO_TEST_CASE(the_views_come_to_rest_even_if_the_flapping_follows_the_primary) {
  Group group(closing("pbft", group_of(4, {{3, "accuse"}})));
  const auto close_links_of_primary = [&] { group.close_all_of(group.highest_view() % 4); };
  BOOST_TEST(group.flap(close_links_of_primary) >= 4u);
  BOOST_TEST(group.flap(close_links_of_primary) == 0u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::hazards::failover_test
