// A replica loses its disk (hazard 19), or checks after a restart whether it did.
#include <boost/test/unit_test.hpp>

#include "lab/fault/fault.hpp"
#include "tests/support/assertions.hpp"
#include "tests/system/hazards/fixture.hpp"

using namespace breakwater;
using namespace breakwater::hazards;
using namespace breakwater::pbft;

BOOST_AUTO_TEST_SUITE(lost_disk)

// A primary that lies proposes one batch to 1 and 2, and another to 2 and 3, with the network split in between.
static void equivocate_around_a_loss(Fixture& fixture, bool forgets) {
  fixture.open();
  std::uint32_t branch = 0;
  for (const auto& [first, second] : {std::pair{1u, 2u}, {3u, 2u}}) {
    ++branch;
    fixture.split({{0, first, second}});
    if (branch == 2) {
      fault::inject(fixture, fault::WipeDisk{ReplicaId(2)});
      if (forgets) fixture.faults().restart(ReplicaId(2), true);
      fixture.run_for(3000);  // it fetches slot 1 again
    }
    const BatchPtr batch = fixture.batch({fixture.reserve_request(branch, 1, 100 + branch)});
    for (const std::uint32_t to : {first, second}) {
      fixture.send_as(0, to, fixture.pre_prepare(0, 0, 2, batch));
      fixture.send_as(0, to, fixture.commit(0, 0, 2, batch->digest));
    }
    fixture.run_for(500);
  }
}

BOOST_AUTO_TEST_CASE(hazard_19_a_lost_replica_stays_silent) {
  Fixture fixture(group_of(4, {{0, kScriptedAfterOpening}}));
  equivocate_around_a_loss(fixture, false);
  BOOST_TEST(fixture.host(1).status().executed.value == 2u);
  BOOST_TEST(fixture.host(3).status().executed.value == 1u);  // two of four decide nothing
  BOOST_TEST(fixture.violation() == "");
}

BOOST_AUTO_TEST_CASE(hazard_19_bites_when_it_votes_as_if_nothing_was_lost) {
  Fixture fixture(group_of(4, {{0, kScriptedAfterOpening}}));
  equivocate_around_a_loss(fixture, true);
  BOOST_TEST(fixture.violation().find("agreement violated") != std::string::npos);
}

// A later proposal must not pass for one of the new-view's O set, whose time nobody checks.
BOOST_AUTO_TEST_CASE(a_false_time_that_came_during_the_silence) {
  auto options = group_of(4);
  options.rollback_detection_ticks = 120;
  Fixture fixture(options);
  fixture.open(200);
  fixture.host(0).crash();
  fixture.reserve(5, 500);
  BOOST_REQUIRE(fixture.answered());
  fixture.host(0).restart();
  fixture.run_for(3000);
  BOOST_REQUIRE(fixture.host(2).status().view.value == 1);
  const std::uint64_t n = fixture.host(2).status().executed.value + 1;
  for (const std::uint32_t id : {1, 2, 3}) fixture.host(id).crash();
  for (const std::uint32_t id : {2, 3})
    fixture.host(id).restart();  // they vote on the proposal when their silence ends
  fixture.run_for(50);
  const AgreedTime never(UINT64_MAX);
  fixture.broadcast_as(1, fixture.pre_prepare(1, 1, n, make_batch(never, {fixture.clients().submission(0).request})));
  fixture.run_for(5000);
  for (const std::uint32_t id : {0, 2, 3}) {
    BOOST_TEST(fixture.host(id).rejected(RejectReason::time_skew) > 0u);
  }
  for (const auto& prepare : fixture.wire_of<Prepare>()) {
    if (prepare->view().value == 1) BOOST_TEST(prepare->sequence().value != n);
  }
  fixture.reserve(9, 9);
  BOOST_TEST(fixture.answered(120'000));
  BOOST_TEST(fixture.violation() == "");
}

BOOST_AUTO_TEST_SUITE_END()
