// Tests of the rig itself.
#include <boost/test/unit_test.hpp>

#include "tests/integration/cluster_rig.hpp"

namespace breakwater::testing::cluster_rig_test {

BOOST_AUTO_TEST_SUITE(cluster_rig)

// The rig scans all processes to find those that a test left behind. A process may end while its file is read. The
// kernel then returns an error, as it does here.
BOOST_AUTO_TEST_CASE(a_file_that_fails_while_it_is_read_ends_there) { BOOST_TEST(read_file("/proc/self/mem").empty()); }

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::cluster_rig_test
