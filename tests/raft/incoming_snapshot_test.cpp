// The states of a snapshot that a follower takes over, without an engine.
#include <boost/test/unit_test.hpp>

#include "raft/incoming_snapshot.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::raft::raft_incoming_snapshot_test {
namespace {

BOOST_AUTO_TEST_SUITE(raft_incoming_snapshot)

BOOST_AUTO_TEST_CASE(the_offer_after_a_failed_fetch_is_the_one_that_is_installed) {
  IncomingSnapshot incoming;
  incoming.begin_fetch({.sequence = SequenceNumber(8), .slot = {}, .root = {}}, ViewNumber(1));
  BOOST_TEST(incoming.is_fetching());
  incoming.end_fetch();
  BOOST_TEST(!incoming.is_fetching());

  incoming.begin_fetch({.sequence = SequenceNumber(16), .slot = {}, .root = {}}, ViewNumber(2));
  incoming.begin_install();
  BOOST_TEST(!incoming.is_fetching());
  BOOST_TEST(incoming.is_installing());
  BOOST_TEST(incoming.snapshot().sequence.value == 16u);
  BOOST_TEST(incoming.term().value == 2u);

  incoming.end_install();
  BOOST_TEST(!incoming.is_installing());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::raft::raft_incoming_snapshot_test
