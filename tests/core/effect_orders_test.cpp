// The engine contract (core/engine/engine.hpp) lets several kinds of effect meet in one round. These tests try every
// allowed order, on a real replica with a scripted engine. tests/replica/long_rounds_test.cpp covers both real
// engines.
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"
#include "tests/support/scripted_replica.hpp"

namespace breakwater::effect_orders_test {
namespace {

using namespace testing;
using testing::Member;  // not a configuration's

BOOST_AUTO_TEST_SUITE(effect_orders)

// The bits of `order` mean: the replica applies its own checkpoint 8 while it fetches; it saves that checkpoint before
// the fetch completes; the installation's round has a transaction; that round has slots; one of them ends a checkpoint.
BOOST_DATA_TEST_CASE(an_installation_takes_the_place_of_whatever_else_the_round_holds,
                     boost::unit_test::data::xrange(32), order) {
  const auto has = [&](int bit) { return (order >> bit & 1) != 0; };
  constexpr std::uint64_t kTarget = 24;
  Member donor(0), follower(1);
  donor.perform(executing(1, kTarget));
  donor.perform(voting(kTarget));
  const Fetch target{SequenceNumber(kTarget), donor.replica().state_digest()};
  follower.perform(executing(1, 4));
  follower.perform(voting(4));

  Ready begin = fetching(target);
  if (has(0)) begin.execute = slots(5, 8);
  follower.perform(std::move(begin));
  if (has(1)) follower.perform(voting(8));
  std::uint64_t next = has(0) ? 9 : 5;

  for (int attempts = 0; follower.engine().has_installed != true; ++attempts) {
    BOOST_REQUIRE(attempts < 3);
    fetch(donor, follower);
    Ready round = installing(target);
    if (has(2)) round.persist = a_vote(9);
    if (has(3)) {
      const std::uint64_t last = has(4) ? (next / kInterval + 1) * kInterval : next;
      round.execute = slots(next, last);
      next = last + 1;
    }
    follower.perform(std::move(round));
    BOOST_REQUIRE(follower.engine().has_installed.has_value());
    if (*follower.engine().has_installed) break;
    follower.perform(fetching(target));  // nothing has changed, and nothing that came is lost
  }
  BOOST_TEST(follower.replica().state_digest() == target.root);
  BOOST_TEST(follower.starts_again() == target.root);
  BOOST_TEST(follower.replica().executed().value == kTarget);
  follower.perform(executing(kTarget + 1, kTarget + kInterval));
  follower.perform(voting(kTarget + kInterval));
  donor.perform(executing(kTarget + 1, kTarget + kInterval));
  BOOST_TEST(follower.starts_again() == donor.replica().state_digest());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::effect_orders_test
