// Who can make `group change` wait beyond its timeout.
#include "admin/reconfig/newcomer_progress.hpp"

#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"

namespace breakwater::newcomer_progress_test {

constexpr ReplicaId kStays(3), kNew(4);

BOOST_AUTO_TEST_SUITE(newcomer_progress)

BOOST_AUTO_TEST_CASE(it_takes_new_requests_at_a_weak_quorum) {
  NewcomerProgress progress({kNew}, 2);
  for (const ReplicaId donor : {ReplicaId(0), ReplicaId(1)}) progress.record(donor, {{kNew, 7}});
  BOOST_TEST(!progress.has_asked(kNew));  // those may be from an earlier change
  for (std::uint64_t count = 8; count < 20; ++count) progress.record(ReplicaId(0), {{kNew, count}});
  progress.record(ReplicaId(1), {{kNew, 7}});
  BOOST_TEST(!progress.take_progress(kNew));
  progress.record(ReplicaId(1), {{kNew, 8}});
  BOOST_TEST(progress.take_progress(kNew));
  BOOST_TEST(!progress.take_progress(kNew));
}

BOOST_AUTO_TEST_CASE(a_member_that_stays_gains_no_time_by_asking) {
  NewcomerProgress progress({kNew}, 2);
  for (std::uint64_t count = 0; count < 3; ++count) {
    for (std::uint32_t donor = 0; donor < 3; ++donor) progress.record(ReplicaId(donor), {{kStays, count}});
  }
  BOOST_TEST(!progress.take_progress(kStays));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::newcomer_progress_test
