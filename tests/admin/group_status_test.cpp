// Which replicas of a group vote, as far as the replicas can tell.
#include "admin/health/group_status.hpp"

#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"

namespace breakwater::group_status_test {
namespace {

BOOST_AUTO_TEST_SUITE(group_status)

// The others refuse that replica's proposals, and it refuses theirs.
BOOST_AUTO_TEST_CASE(a_replica_with_a_skewed_clock_does_not_vote) {
  using std::chrono::milliseconds;
  GroupStatus group;
  const int clocks[] = {60'000, 1'000, -2'000, 0};
  for (std::uint32_t id = 0; id < 4; ++id) {
    group.reports[ReplicaId(id)].role = ReplicaRole::backup;
    group.clocks_ahead[ReplicaId(id)] = milliseconds(clocks[id]);
  }
  group.can_decide = true;
  BOOST_TEST(group.spare(Quorums::byzantine(4)).value() == 1u);
  group.find_skewed_clocks(Quorums::byzantine(4), milliseconds(5'000));
  BOOST_TEST(group.voting() == (std::set{ReplicaId(1), ReplicaId(2), ReplicaId(3)}));
  BOOST_TEST(group.skewed_clocks.at(ReplicaId(0)) == milliseconds(59'000));
  BOOST_TEST(group.spare(Quorums::byzantine(4)).value() == 0u);
  // In Raft the replica still follows. But it cannot lead, so the group has no replica to spare.
  group.follows_any_clock = true;
  BOOST_TEST(group.voting().size() == 4u);
  BOOST_TEST(group.spare(Quorums::byzantine(4)).value() == 0u);
}

BOOST_AUTO_TEST_CASE(a_replica_that_waits_in_a_far_view_does_not_vote) {
  for (const std::uint64_t view : {7, 1'000'001}) {
    GroupStatus group;
    for (std::uint32_t id = 0; id < 4; ++id) {
      group.reports[ReplicaId(id)].role = id == 3 ? ReplicaRole::view_changing : ReplicaRole::backup;
      group.reports[ReplicaId(id)].view = ViewNumber(id == 3 ? view : 5);
    }
    group.find_far_ahead(Quorums::byzantine(4));
    BOOST_TEST(group.voting().size() == (view == 7 ? 4u : 3u));
  }
}

// Two clocks each agree with the clock in the middle, but not with each other.
BOOST_AUTO_TEST_CASE(one_in_the_middle_vouches_for_no_two_others) {
  GroupStatus group;
  const int clocks[] = {0, 0, 4'000, 8'000};
  for (std::uint32_t id = 0; id < 4; ++id) group.clocks_ahead[ReplicaId(id)] = std::chrono::milliseconds(clocks[id]);
  group.find_skewed_clocks(Quorums::byzantine(4), std::chrono::milliseconds(5'000));
  BOOST_TEST(group.skewed_clocks.size() == 1);
  BOOST_TEST(group.skewed_clocks.contains(ReplicaId(3)));
}

BOOST_AUTO_TEST_CASE(no_byzantine_replica_makes_a_correct_clock_look_skewed) {
  GroupStatus group;
  const int clocks[] = {-4'900, 0, 0, 200};
  for (std::uint32_t id = 0; id < 4; ++id) group.clocks_ahead[ReplicaId(id)] = std::chrono::milliseconds(clocks[id]);
  group.find_skewed_clocks(Quorums::byzantine(4), std::chrono::milliseconds(5'000));
  BOOST_TEST(group.skewed_clocks.empty());
}

// A group of replicas that answered. Each reports the peers that it has not heard.
GroupStatus group_with(const std::vector<std::set<ReplicaId>>& silent_peers) {
  GroupStatus group;
  group.can_decide = true;
  for (std::uint32_t id = 0; id < silent_peers.size(); ++id) {
    StatusReport& report = group.reports[ReplicaId(id)];
    report.role = ReplicaRole::backup;
    report.silent_peers = silent_peers[id];
  }
  group.find_disconnected(Quorums::byzantine(static_cast<std::uint32_t>(silent_peers.size())));
  return group;
}

BOOST_AUTO_TEST_CASE(no_byzantine_replica_can_say_that_a_correct_one_is_not_heard) {
  for (const ReplicaId blamed : {ReplicaId(0), ReplicaId(1), ReplicaId(2)}) {
    const GroupStatus group = group_with({{}, {}, {}, {blamed}});
    BOOST_TEST(group.voting().size() == 4u);
    BOOST_TEST(group.disconnected_peers.empty());
    BOOST_TEST(group.spare(Quorums::byzantine(4)).value() == 1u);
  }
}

// It has moved, and the others still send to its old address. If it lies about this, it discounts only itself.
BOOST_AUTO_TEST_CASE(a_replica_that_hears_nobody_does_not_vote) {
  const GroupStatus group = group_with({{}, {}, {}, {ReplicaId(0), ReplicaId(1), ReplicaId(2)}});
  BOOST_TEST(group.voting() == (std::set{ReplicaId(0), ReplicaId(1), ReplicaId(2)}));
  BOOST_TEST(group.disconnected_peers.empty());
  BOOST_TEST(group.spare(Quorums::byzantine(4)).value() == 0u);
}

BOOST_AUTO_TEST_CASE(two_that_do_not_hear_each_other_still_vote_and_cost_the_spare) {
  const GroupStatus group = group_with({{ReplicaId(3)}, {}, {}, {ReplicaId(0)}});
  BOOST_TEST(group.voting().size() == 4u);
  BOOST_TEST(group.disconnected_peers.at(ReplicaId(0)) == std::set{ReplicaId(3)});
  BOOST_TEST(group.disconnected_peers.at(ReplicaId(3)) == std::set{ReplicaId(0)});
  BOOST_TEST(group.spare(Quorums::byzantine(4)).value() == 0u);
}

BOOST_AUTO_TEST_CASE(a_replica_that_most_do_not_hear_does_not_vote) {
  const std::set<ReplicaId> mute = {ReplicaId(3)};  // replica 3 itself reports no problem
  const GroupStatus group = group_with({mute, mute, {}, {}});
  BOOST_TEST(group.voting() == (std::set{ReplicaId(0), ReplicaId(1), ReplicaId(2)}));
  BOOST_TEST(group.spare(Quorums::byzantine(4)).value() == 0u);
}

// 1 and 2 lie, and are silent to two correct ones each.
BOOST_AUTO_TEST_CASE(byzantine_replicas_hide_no_connected_quorum) {
  const GroupStatus group = group_with({{ReplicaId(1)},
                                        {ReplicaId(0), ReplicaId(6)},
                                        {ReplicaId(3), ReplicaId(6)},
                                        {ReplicaId(2)},
                                        {},
                                        {},
                                        {ReplicaId(1), ReplicaId(2)}});
  const Quorums seven = Quorums::byzantine(7);
  BOOST_TEST(group.largest_connected_subset(group.voting(), seven) ==
             (std::set{ReplicaId(0), ReplicaId(3), ReplicaId(4), ReplicaId(5), ReplicaId(6)}));
  BOOST_TEST(group.spare(seven).value() == 0u);
}

BOOST_AUTO_TEST_CASE(no_byzantine_replica_names_a_slot_that_nobody_has_reached) {
  GroupStatus group = group_with({{}, {}, {}, {}});
  const std::uint64_t chosen[] = {1'000'000, 7, 8, 9};
  for (std::uint32_t id = 0; id < 4; ++id) group.reports[ReplicaId(id)].chosen = SequenceNumber(chosen[id]);
  BOOST_TEST(group.reached(Quorums::byzantine(4), &StatusReport::chosen).value == 9u);
  BOOST_TEST(group.lag_of(group.reports.at(ReplicaId(1)), Quorums::byzantine(4)) == 9u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::group_status_test
