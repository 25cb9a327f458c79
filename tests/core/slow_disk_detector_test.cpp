// When a replica calls its own disk slow.
#include <boost/test/unit_test.hpp>

#include "core/engine/slow_disk_detector.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::slow_disk_detector_test {
namespace {

constexpr std::uint64_t kFastSyncUs = 1000, kSlowSyncUs = 400'000;

// One of four replicas, and what the other three report.
SlowDiskDetector beside(const std::vector<std::uint64_t>& reports) {
  SlowDiskDetector detector(3);
  for (std::uint32_t id = 0; id < reports.size(); ++id) detector.heard(ReplicaId(id), reports[id]);
  return detector;
}

bool is_slow_after(SlowDiskDetector& detector, int syncs, std::uint64_t us) {
  for (; syncs > 0; --syncs) detector.synced(us);
  return detector.is_slow();
}

}  // namespace

BOOST_AUTO_TEST_SUITE(slow_disk_detector)

BOOST_AUTO_TEST_CASE(it_changes_its_mind_only_after_eight_syncs) {
  SlowDiskDetector detector = beside({kFastSyncUs, kFastSyncUs, kFastSyncUs});
  BOOST_TEST(!is_slow_after(detector, 1, 60'000'000));  // one stall
  BOOST_TEST(!is_slow_after(detector, 1, kFastSyncUs));
  BOOST_TEST(!is_slow_after(detector, 7, kSlowSyncUs));
  BOOST_TEST(is_slow_after(detector, 1, kSlowSyncUs));
  BOOST_TEST(is_slow_after(detector, 7, kFastSyncUs));
  BOOST_TEST(!is_slow_after(detector, 1, kFastSyncUs));
}

BOOST_AUTO_TEST_CASE(only_a_whole_quorum_of_faster_disks_counts) {
  for (const std::vector<std::uint64_t>& reports : std::vector<std::vector<std::uint64_t>>{
           {1, kSlowSyncUs, kSlowSyncUs}, {1, 1, kSlowSyncUs / 2}, {1, 1, 0}, {1, 1}, {1, 1, UINT64_MAX}}) {
    SlowDiskDetector detector = beside(reports);
    BOOST_TEST(!is_slow_after(detector, 100, kSlowSyncUs));
  }
}

BOOST_AUTO_TEST_CASE(an_ordinary_disk_is_not_slow_beside_very_fast_ones) {
  SlowDiskDetector detector = beside({50, 50, 50});
  BOOST_TEST(!is_slow_after(detector, 1000, 20'000));
}

BOOST_AUTO_TEST_CASE(it_waits_for_the_reports_when_all_disks_become_slow) {
  SlowDiskDetector detector = beside({kFastSyncUs, kFastSyncUs, kFastSyncUs});
  BOOST_TEST(!is_slow_after(detector, 60, 50'000));
  detector.heard(ReplicaId(0), 50'000);
  BOOST_TEST(!is_slow_after(detector, 1000, 50'000));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::slow_disk_detector_test
