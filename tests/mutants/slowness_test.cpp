// Directed scenarios for the mutants of timing the primary.
#include <boost/test/unit_test.hpp>

#include "lab/pbft/throughput.hpp"

namespace breakwater::sim::slowness_test {

BOOST_AUTO_TEST_SUITE(directed)

BOOST_AUTO_TEST_CASE(slowness_ignored) {
  const Throughput attacked = measure_throughput({.strategy = "slow", .rotations = 1});
  if (attacked.calls_per_s < 0.9 * measure_throughput({.rotations = 1}).calls_per_s)
    BOOST_ERROR("violated: liveness: a slow primary costs its whole tenure");
}

BOOST_AUTO_TEST_CASE(complaints_unlimited) {
  const Throughput blamed = measure_throughput({.clients = ClientAttack::blame_all_primaries, .rotations = 1});
  if (blamed.views_per_s > 0.1) BOOST_ERROR("violated: liveness: lying clients keep the views turning");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::sim::slowness_test
