// Directed scenarios for mutants of the booking rules that no seed catches.
#include <boost/test/unit_test.hpp>

#include "lab/pbft/oracles.hpp"
#include "tests/mutants/fixture.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::testing::booking_test {

BOOST_AUTO_TEST_SUITE(directed)

// A desk sends `together` requests at once, each of which lists the largest voyage `times` times. All are decided in
// `slots` slots.
void list_the_largest_voyage(std::size_t times, std::uint64_t together, std::uint64_t slots) {
  Fixture fixture({});
  sim::PbftOracles oracles(fixture.cluster, fixture.cluster.group().history().latest());
  fixture.cluster.observe(oracles);
  for (const std::string name : {"A", "B"}) {
    fixture.cluster.clients().submit(0, booking::Open{"V", name, booking::kMaxSuitesPerClass, {}});
    fixture.settles();
  }
  const Bytes listing = booking::encode(booking::Show{"V", std::nullopt, std::nullopt});
  for (std::uint64_t n = 1; n <= together; ++n) {
    fixture.cluster.clients().send_request(
        fixture.cluster.clients().make_signed_request(1, n, std::vector<Bytes>(times, listing)), ReplicaId(0));
  }
  fixture.cluster.run_for(500);
  fixture.check_safe_and_live();
  if (oracles.violation()) BOOST_ERROR("violated: " << oracles.violation()->property);
  BOOST_TEST(oracles.slots() == slots);
}

BOOST_AUTO_TEST_CASE(work_uncharged) { list_the_largest_voyage(3, 1, 3); }
BOOST_AUTO_TEST_CASE(work_per_request) { list_the_largest_voyage(1, 8, 6); }

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::booking_test
