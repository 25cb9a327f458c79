// A replica killed at each boundary of persist and send (hazard 21).
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"
#include "tests/system/hazards/fixture.hpp"

using namespace breakwater;
using namespace breakwater::hazards;

BOOST_AUTO_TEST_SUITE(durability)

enum class Boundary { before_send, at_commit };

// The victim dies at its k-th send or transaction, during work and a view change, and then restarts.
static void die_and_return(std::uint32_t victim, Boundary boundary, std::uint64_t k) {
  Fixture fixture(group_of(4));
  fixture.open(64);
  if (boundary == Boundary::before_send) fixture.host(victim).condition().crash_before_send(k);
  if (boundary == Boundary::at_commit) fixture.host(victim).condition().fail_commit(k);
  for (std::uint32_t i = 0; i < 4; ++i) fixture.reserve(1 + i, 100 + i);
  fixture.run_for(20);
  fixture.cut_off(0);  // votes of view 0 meet a view change
  fixture.run_for(4000);
  fixture.clear_rule();
  if (!fixture.host(victim).is_up()) fixture.host(victim).restart();
  BOOST_TEST(fixture.answered());
  BOOST_TEST(fixture.heals_and_converges());
  BOOST_TEST(fixture.convicted_by_transcript().empty());  // no vote contradicts one sent before
  BOOST_TEST(fixture.accused().empty());
}

BOOST_DATA_TEST_CASE(hazard_21_kill_before_each_send, boost::unit_test::data::xrange(24), k) {
  for (const std::uint32_t victim : {0u, 1u, 2u}) die_and_return(victim, Boundary::before_send, k);
}

BOOST_DATA_TEST_CASE(hazard_21_kill_at_each_transaction, boost::unit_test::data::xrange(16), k) {
  for (const std::uint32_t victim : {0u, 1u, 2u}) die_and_return(victim, Boundary::at_commit, k);
}

// Without its durable records, the same replica contradicts itself, and the oracle reports it.
BOOST_AUTO_TEST_CASE(hazard_21_bites_when_the_journal_is_lost) {
  Fixture fixture(group_of(4));
  fixture.open();
  fixture.host(0).crash();
  fixture.host(0).disk().wipe();
  fixture.host(0).restart();
  fixture.clients().send_request(fixture.reserve_request(1, 1, 101), ReplicaId(0));
  fixture.run_for(100);
  const Ids forgetful{0};
  BOOST_TEST(fixture.convicted_by_transcript() == forgetful);
}

BOOST_AUTO_TEST_SUITE_END()
