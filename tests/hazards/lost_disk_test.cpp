// A replica loses its disk (row 19), or checks after a restart whether it did.
#include <boost/test/unit_test.hpp>

#include "tests/hazards/fixture.hpp"

using namespace breakwater;
using namespace breakwater::hazards;
using namespace breakwater::pbft;

BOOST_AUTO_TEST_SUITE(lost_disk)

// A primary that lies proposes one batch to 1 and 2, and another to 2 and 3, with the network split in between.
static void tell_two_stories_around_a_loss(Stage& stage, bool forgets) {
  stage.open();
  std::uint32_t story = 0;
  for (const auto& [first, second] : {std::pair{1u, 2u}, {3u, 2u}}) {
    ++story;
    stage.split({{0, first, second}});
    if (story == 2) {
      stage.wipe(2);
      if (forgets) stage.restart_forgetful(2);
      stage.run_for(3000);  // it fetches slot 1 again
    }
    const BatchPtr batch = stage.batch({stage.reserve_request(story, 1, 100 + story)});
    for (const std::uint32_t to : {first, second}) {
      stage.say(0, to, stage.pre_prepare(0, 0, 2, batch));
      stage.say(0, to, stage.commit(0, 0, 2, batch->digest));
    }
    stage.run_for(500);
  }
}

BOOST_AUTO_TEST_CASE(hazard_19_a_lost_replica_stays_silent) {
  Stage stage(group_of(4, {{0, kPuppetAfterOpening}}));
  tell_two_stories_around_a_loss(stage, false);
  BOOST_TEST(stage.status(1).executed.value == 2u);
  BOOST_TEST(stage.status(3).executed.value == 1u);  // two of four decide nothing
  BOOST_TEST(stage.violation() == "");
}

BOOST_AUTO_TEST_CASE(hazard_19_bites_when_it_votes_as_if_nothing_was_lost) {
  Stage stage(group_of(4, {{0, kPuppetAfterOpening}}));
  tell_two_stories_around_a_loss(stage, true);
  BOOST_TEST(stage.violation().find("agreement violated") != std::string::npos);
}

// A later proposal must not pass for one of the new-view's O set, whose time nobody checks.
BOOST_AUTO_TEST_CASE(a_false_time_that_came_during_the_silence) {
  auto options = group_of(4);
  options.recollection_ticks = 120;
  Stage stage(options);
  stage.open(200);
  stage.crash(0);
  stage.reserve(5, 500);
  BOOST_REQUIRE(stage.answered());
  stage.restart(0);
  stage.run_for(3000);
  BOOST_REQUIRE(stage.status(2).view.value == 1);
  const std::uint64_t n = stage.status(2).executed.value + 1;
  for (const std::uint32_t id : {1, 2, 3}) stage.crash(id);
  for (const std::uint32_t id : {2, 3}) stage.restart(id);  // they vote on the proposal when their silence ends
  stage.run_for(50);
  const AgreedTime never(UINT64_MAX);
  stage.say_to_all(1, stage.pre_prepare(1, 1, n, make_batch(never, {stage.call(0).request})));
  stage.run_for(5000);
  for (const std::uint32_t id : {0, 2, 3}) {
    BOOST_TEST(stage.rejected(id, RejectReason::time_skew) > 0u);
  }
  for (const auto& prepare : stage.wire_of<Prepare>()) {
    BOOST_TEST((prepare->view().value != 1 || prepare->sequence().value != n));
  }
  stage.reserve(9, 9);
  BOOST_TEST(stage.answered(120'000));
  BOOST_TEST(stage.violation() == "");
}

BOOST_AUTO_TEST_SUITE_END()
