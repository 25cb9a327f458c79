// Directed scenarios for the mutants of judging the primary.
#include <boost/test/unit_test.hpp>

#include "tests/support/engine_rig.hpp"

namespace breakwater::testing::rotation_test {
namespace {

// Backup 1 sees the primary serve client 1 for `ticks`, once in each half timeout. Returns whether it leaves the view.
bool leaves_within(EngineRig& rig, std::uint64_t ticks) {
  const std::uint64_t pause = rig.config.view_change_timeout_ticks / 2;
  for (std::uint64_t n = 1; n <= ticks / pause; ++n) {
    rig.decide(0, n, rig.batch(n));
    rig.tick(pause);
  }
  return !rig.sent_of<ViewChange>().empty();
}

}  // namespace

BOOST_AUTO_TEST_SUITE(directed)

BOOST_AUTO_TEST_CASE(timer_reset_by_any) {
  EngineRig rig(1);
  rig.submit(rig.request(7, 1));
  if (!leaves_within(rig, 2 * rig.config.view_change_timeout_ticks))
    BOOST_ERROR("violated: liveness: a request waits as long as others execute");
}

// Client 1 has many requests in flight, and a correct primary serves it in every round.
BOOST_AUTO_TEST_CASE(timer_not_restarted) {
  EngineRig rig(1);
  for (std::uint64_t n = 1; n <= 8; ++n) rig.submit(rig.request(1, n));
  if (leaves_within(rig, 4 * rig.config.view_change_timeout_ticks))
    BOOST_ERROR("violated: liveness: a correct primary is left for what one client has under way");
}

BOOST_AUTO_TEST_CASE(term_unenforced) {
  EngineRig rig(1);
  if (!leaves_within(rig, rig.config.primary_term_ticks + rig.config.view_change_timeout_ticks))
    BOOST_ERROR("violated: liveness: a slow primary stays for good");
}

BOOST_AUTO_TEST_CASE(leaves_alone) {
  EngineRig rig(1);
  rig.others_suspect = false;
  rig.submit(rig.request(7, 1));
  if (leaves_within(rig, 2 * rig.config.view_change_timeout_ticks))
    BOOST_ERROR("violated: liveness: a client can remove any primary by misleading one backup after another");
}

// After a pause, a replica holds requests that the others have long executed.
BOOST_AUTO_TEST_CASE(laggard_complains) {
  EngineRig rig(1);
  rig.submit(rig.request(7, 1));
  for (const std::uint32_t other : {2u, 3u}) {
    const auto status = std::make_shared<Status>(ReplicaId(other));
    status->decided = SequenceNumber(1000);
    rig.step(status);
  }
  if (leaves_within(rig, 2 * rig.config.view_change_timeout_ticks))
    BOOST_ERROR("violated: liveness: a replica that is behind leaves correct primaries");
}

BOOST_AUTO_TEST_CASE(nobody_skipped) {
  EngineRig rig(3);
  rig.tick(2 * rig.config.idle_status_interval_ticks);
  for (const std::uint32_t id : {0u, 2u}) rig.step(std::make_shared<Status>(ReplicaId(id)));
  rig.step(rig.view_change(0, 1));
  if (rig.engine->status().view != ViewNumber(2)) BOOST_ERROR("violated: liveness: a dead replica costs a timeout");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::rotation_test
