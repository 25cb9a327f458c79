// Who is a member of a group, and whose turn it is to lead.
#include "core/quorum.hpp"

#include <boost/test/unit_test.hpp>
#include <set>
#include <vector>

#include "tests/support/assertions.hpp"

namespace breakwater::quorum_test {
namespace {

const std::vector kIds = {ReplicaId(1), ReplicaId(4), ReplicaId(32), ReplicaId(63)};

Quorums scattered(ReplicaId first) { return Quorums::byzantine(4).among({kIds.begin(), kIds.end()}, first); }

BOOST_AUTO_TEST_SUITE(quorum_members)

BOOST_AUTO_TEST_CASE(a_new_group_counts_from_zero) {
  for (const Quorums& quorums : {Quorums::crash(3), Quorums::byzantine(4), Quorums::byzantine(64)}) {
    BOOST_REQUIRE(quorums.ids().size() == quorums.n);
    BOOST_TEST(!quorums.has(ReplicaId(quorums.n)));
    for (std::uint32_t id = 0; id < quorums.n; ++id) {
      BOOST_TEST(quorums.has(ReplicaId(id)));
      BOOST_TEST(quorums.index_of(ReplicaId(id)) == id);
      BOOST_TEST(quorums.in_turn(id + quorums.n).value == id);
    }
  }
}

BOOST_AUTO_TEST_CASE(other_members_need_the_same_numbers_of_votes) {
  const Quorums quorums = scattered(kIds[0]);
  BOOST_TEST(quorums.n == 4);
  BOOST_TEST(quorums.f == 1);
  BOOST_TEST(quorums.quorum == 3);
  BOOST_TEST(quorums.weak == 2);
  BOOST_TEST(quorums.ids() == kIds);
  for (std::uint32_t index = 0; index < 4; ++index) BOOST_TEST(quorums.index_of(kIds[index]) == index);
}

// A peer may name any id. One of 64 or more must not wrap around to a member.
BOOST_AUTO_TEST_CASE(only_the_members_belong) {
  const Quorums quorums = scattered(kIds[0]);
  for (const ReplicaId id : kIds) BOOST_TEST(quorums.has(id));
  for (const std::uint32_t id : {0u, 2u, 3u, 33u, 64u, 65u, UINT32_MAX}) BOOST_TEST(!quorums.has(ReplicaId(id)), id);
}

BOOST_AUTO_TEST_CASE(turns_go_round_from_the_first) {
  const Quorums quorums = scattered(ReplicaId(32));
  const std::uint32_t expected[] = {32, 63, 1, 4, 32};
  for (std::uint64_t turn = 0; turn < 5; ++turn) BOOST_TEST(quorums.in_turn(turn).value == expected[turn]);
  const Quorums three = Quorums::crash(3).among({kIds.begin(), kIds.end() - 1}, ReplicaId(4));
  BOOST_TEST(three.in_turn(UINT64_MAX).value == 4u);  // a multiple of three
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::quorum_test
