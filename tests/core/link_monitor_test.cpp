// The three rules for closed links in docs/design/timing.md, "Failover".
#include "core/engine/link_monitor.hpp"

#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"

namespace breakwater::link_monitor_test {
namespace {

constexpr std::uint64_t kTimeout = 10, kStable = LinkMonitor::kStableTimeouts * kTimeout;
constexpr ReplicaSet kNone, kFirst{0b01}, kTwo{0b11};

struct Rig {
  // Returns at how many of these ticks replica 0 is disconnected.
  std::uint64_t pass(std::uint64_t ticks, ReplicaSet closed) {
    std::uint64_t disconnected = 0;
    for (; ticks > 0; --ticks) {
      monitor.tick(closed);
      disconnected += monitor.is_disconnected(ReplicaId(0)) ? 1 : 0;
    }
    return disconnected;
  }

  LinkMonitor monitor{Quorums::byzantine(4), kTimeout};
};

BOOST_FIXTURE_TEST_SUITE(link_monitor, Rig)

BOOST_AUTO_TEST_CASE(a_closure_counts_from_its_second_tick_for_one_timeout) {
  BOOST_TEST(pass(1, kFirst) == 0u);
  BOOST_TEST(pass(2 * kStable, kFirst) == kTimeout);
}

BOOST_AUTO_TEST_CASE(the_last_link_to_open_after_a_lost_quorum_does_not_count) {
  BOOST_TEST(pass(3, kTwo) == 0u);
  BOOST_TEST(pass(3, kFirst) == 0u);
}

BOOST_AUTO_TEST_CASE(a_flapping_link_counts_again_only_when_it_has_been_stable) {
  for (std::uint64_t closure = 0; closure < 10; ++closure) {
    BOOST_TEST(pass(2, kFirst) == (closure < LinkMonitor::kMaxClosures ? 1u : 0u));
    BOOST_TEST(pass(kStable - 1, kNone) == 0u);
  }
  pass(1, kNone);
  BOOST_TEST(pass(2, kFirst) == 1u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::link_monitor_test
