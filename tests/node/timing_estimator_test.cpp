// When a replica sends echoes, and what it learns from them.
#include "node/timing_estimator.hpp"
#include "net/codec/hint.hpp"

#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"

using namespace breakwater;

namespace {

// Replica 0 of four. Its peers return each echo after `round_trip`.
struct EchoingPeers {
  using Ms = std::chrono::milliseconds;

  void run_three_seconds(Ms round_trip) {
    for (const auto end = now + Ms(3000); now < end; now += Ms(10)) {
      if (const auto echo = estimator.tick(now)) under_way.emplace(now + round_trip, *echo);
      for (auto it = under_way.begin(); it != under_way.end() && it->first <= now; it = under_way.erase(it))
        estimator.take(it->second.first, {it->second.second.sent, true}, now);
    }
  }

  TimingEstimator estimator{Quorums::byzantine(4), {ReplicaId(1), ReplicaId(2), ReplicaId(3)}};
  TimingEstimator::Clock::time_point now{Ms(5000)};
  std::multimap<TimingEstimator::Clock::time_point, std::pair<ReplicaId, Echo>> under_way;
};

}  // namespace

BOOST_AUTO_TEST_SUITE(timing_estimator)

BOOST_DATA_TEST_CASE(it_follows_a_link_within_three_seconds, boost::unit_test::data::make({40u, 100u, 200u}), far_ms) {
  EchoingPeers peers;
  for (const std::uint64_t ms : {0u, far_ms, 0u, far_ms}) {
    peers.run_three_seconds(EchoingPeers::Ms(ms));
    BOOST_TEST(peers.estimator.round_trip_us() == ms * 1000);
  }
}

BOOST_AUTO_TEST_SUITE_END()
