// A lab goes on when the lies have ended (docs/use/faults.md, "Inject a fault yourself").
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"
#include "tests/system/hazards/fixture.hpp"

namespace breakwater::hazards::former_byzantine_test {
namespace {

sim::ClusterOptions where_all_may_lie() {
  sim::ClusterOptions options = group_of(4, {{0, ""}, {1, ""}, {2, ""}, {3, ""}});
  options.view_change_timeout_ticks = 30;
  options.primary_term_ticks = 30;
  return options;
}

void lie_under_load(Fixture& fixture, const Ids& liars, const std::string& strategy) {
  for (const std::uint32_t id : liars) fixture.faults().set_strategy(ReplicaId(id), strategy);
  for (std::uint32_t i = 0; i < 50; ++i, fixture.run_for(100))
    fixture.reserve(1 + i % 16, fixture.clients().submissions());
  for (const std::uint32_t id : liars) fixture.faults().set_strategy(ReplicaId(id), "");
}

// A restart would forget some of the lies, so each replica is only cut off.
void expect_to_do_without_each_replica(Fixture& fixture) {
  for (std::uint32_t id = 0; id < 4; ++id) {
    fixture.cut_off(id);
    for (std::uint64_t slot = 0; slot <= fixture.options().log_window; ++slot) {
      fixture.reserve(1, fixture.clients().submissions());
      BOOST_REQUIRE(fixture.answered(), "no answer without replica " << id);
    }
  }
}

BOOST_AUTO_TEST_SUITE(former_byzantine)

BOOST_DATA_TEST_CASE(each_replica_lies_in_turn,
                     boost::unit_test::data::make({"equivocate", "view-flood", "bad-view-change", "bad-new-view"}),
                     strategy) {
  Fixture fixture(where_all_may_lie());
  for (std::uint32_t id = 0; id < 4; ++id) lie_under_load(fixture, {id}, strategy);
  expect_to_do_without_each_replica(fixture);
}

BOOST_DATA_TEST_CASE(all_lie_at_once, boost::unit_test::data::make({"view-flood", "bad-checkpoint", "double-vote"}),
                     strategy) {
  Fixture fixture(where_all_may_lie());
  lie_under_load(fixture, {0, 1, 2, 3}, strategy);
  expect_to_do_without_each_replica(fixture);
}

// Replica 1 does not know that the others skip it. They need its view-change for a view of their own.
BOOST_AUTO_TEST_CASE(only_a_former_flooder_of_views_wants_to_lead) {
  Fixture fixture(where_all_may_lie());
  for (const std::uint32_t id : {0u, 3u}) fixture.host(id).condition().sync_ms = 30;
  for (int i = 0; i < 2; ++i) lie_under_load(fixture, {1}, "view-flood");
  BOOST_REQUIRE(fixture.answered());

  fixture.cut_off(2);
  for (int i = 0; i < 20; ++i) {
    fixture.reserve(1, fixture.clients().submissions());
    BOOST_REQUIRE(fixture.answered(120'000));
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::hazards::former_byzantine_test
