// Whether a replica with an empty store may join: what its peers say of the group's history.
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "app/node/startup/history_probe.hpp"

namespace breakwater::history_probe_test {
namespace {

using Verdict = HistoryProbe::Verdict;

constexpr std::uint64_t kGraceTicks = 5;
constexpr std::uint64_t kQuestionTicks = 3;

// Raft waits for all of its members, however long it takes.
HistoryProbe probe_of(const Quorums& quorums, std::uint32_t self = 0) {
  const bool is_raft = quorums.weak == 1;
  return HistoryProbe(ReplicaId(self), quorums, is_raft ? std::nullopt : std::optional(kGraceTicks), kQuestionTicks);
}
HistoryProbe probe_of(std::uint32_t n, std::uint32_t self = 0) { return probe_of(Quorums::byzantine(n), self); }

PeerReport fresh(std::uint32_t replica) { return {ReplicaId(replica), false, false}; }
PeerReport joined(std::uint32_t replica) { return {ReplicaId(replica), false, true}; }
PeerReport with_history(std::uint32_t replica) { return {ReplicaId(replica), true, true}; }

struct Case {
  const char* name;
  Quorums quorums;
  std::uint32_t fresh, with_history;  // peers heard
  bool waited;                        // the grace period is over
  Verdict verdict;
};
std::ostream& operator<<(std::ostream& out, const Case& c) { return out << c.name; }

const Case kCases[] = {
    {"nobody heard", Quorums::byzantine(4), 0, 0, true, Verdict::undecided},
    {"all fresh", Quorums::byzantine(4), 3, 0, false, Verdict::may_join},
    {"a quorum with us", Quorums::byzantine(4), 2, 0, false, Verdict::may_join},
    {"too few", Quorums::byzantine(4), 1, 0, true, Verdict::undecided},
    {"one liar claims history", Quorums::byzantine(4), 2, 1, false, Verdict::may_join},
    {"two tell of history", Quorums::byzantine(4), 1, 2, false, Verdict::has_history},
    {"two tell of history, nobody else heard", Quorums::byzantine(4), 0, 2, false, Verdict::has_history},
    {"one tells of history, one is fresh", Quorums::byzantine(4), 1, 1, true, Verdict::undecided},
    {"n=6: a weak quorum of fresh ones is too few", Quorums::byzantine(6), 2, 0, true, Verdict::undecided},
    {"n=6: quorum 4", Quorums::byzantine(6), 3, 0, true, Verdict::may_join},
    {"n=7: two liars cannot keep it out", Quorums::byzantine(7), 4, 2, false, Verdict::may_join},
    {"n=7: three tell of history", Quorums::byzantine(7), 3, 3, false, Verdict::has_history},
    {"raft: all fresh", Quorums::crash(3), 2, 0, false, Verdict::may_join},
    {"raft: a majority with us is not all", Quorums::crash(3), 1, 0, true, Verdict::undecided},
    {"raft: nobody heard", Quorums::crash(3), 0, 0, true, Verdict::undecided},
    {"raft: one report of history is enough", Quorums::crash(3), 1, 1, true, Verdict::has_history},
    {"raft n=5: three of four peers", Quorums::crash(5), 3, 0, true, Verdict::undecided},
    {"raft n=5: all of them", Quorums::crash(5), 4, 0, true, Verdict::may_join},
};

BOOST_AUTO_TEST_SUITE(history_probe)

BOOST_DATA_TEST_CASE(verdicts, kCases, c) {
  HistoryProbe probe = probe_of(c.quorums);
  std::uint32_t peer = 1;
  for (std::uint32_t i = 0; i < c.fresh; ++i) probe.heard(fresh(peer++));
  for (std::uint32_t i = 0; i < c.with_history; ++i) probe.heard(with_history(peer++));
  for (std::uint64_t t = 0; t < (c.waited ? kGraceTicks : kGraceTicks - 1); ++t) probe.tick();
  BOOST_TEST((probe.verdict() == c.verdict));
  BOOST_TEST(probe.peers_heard() == c.fresh + c.with_history);
  BOOST_TEST(probe.peers_with_history() == c.with_history);
}

// After joining, the history that others report no longer matters: the store remembers the replica's promises.
BOOST_AUTO_TEST_CASE(a_joined_replica_begins_when_a_quorum_has) {
  HistoryProbe probe = probe_of(4);
  probe.joined();
  probe.heard(joined(1));
  for (std::uint32_t peer : {2u, 3u}) probe.heard(fresh(peer));
  for (std::uint64_t t = 0; t <= kGraceTicks; ++t) probe.tick();
  BOOST_TEST((probe.verdict() == Verdict::undecided));
  probe.heard(joined(2));
  BOOST_TEST((probe.verdict() == Verdict::undecided));  // the wait for the last peer begins now
  for (std::uint64_t t = 0; t < kGraceTicks; ++t) probe.tick();
  BOOST_TEST((probe.verdict() == Verdict::may_begin));
  probe.heard(with_history(3));
  probe.heard(with_history(2));
  BOOST_TEST((probe.verdict() == Verdict::may_begin));
}

BOOST_AUTO_TEST_CASE(a_joined_replica_waits_a_little_for_the_last) {
  HistoryProbe some = probe_of(4), all = probe_of(4);
  for (HistoryProbe* probe : {&some, &all}) {
    probe->joined();
    for (std::uint32_t peer : {1u, 2u}) probe->heard(joined(peer));
  }
  all.heard(fresh(3));
  BOOST_TEST((all.verdict() == Verdict::undecided));  // it may not have heard our answer yet
  all.heard(joined(3));
  BOOST_TEST((all.verdict() == Verdict::may_begin));
  BOOST_TEST((some.verdict() == Verdict::undecided));
  for (std::uint64_t t = 0; t < kGraceTicks; ++t) some.tick();
  BOOST_TEST((some.verdict() == Verdict::may_begin));
}

BOOST_AUTO_TEST_CASE(a_peer_counts_once_and_by_its_latest_report) {
  HistoryProbe probe = probe_of(4);
  for (int i = 0; i < 5; ++i) probe.heard(with_history(1));
  BOOST_TEST((probe.verdict() == Verdict::undecided));
  probe.heard(with_history(2));
  BOOST_TEST((probe.verdict() == Verdict::has_history));
  probe.heard(fresh(2));
  BOOST_TEST((probe.verdict() == Verdict::undecided));
}

BOOST_AUTO_TEST_CASE(itself_and_non_members_count_nothing) {
  HistoryProbe probe = probe_of(4, 2);
  probe.heard(with_history(2));
  probe.heard(with_history(4));
  probe.heard(with_history(0xFFFFFFFF));
  BOOST_TEST(probe.peers_heard() == 0u);
}

// A Raft group begins its work as soon as a majority has joined.
BOOST_AUTO_TEST_CASE(a_peer_that_was_fresh_once_counts_as_fresh) {
  HistoryProbe probe = probe_of(Quorums::crash(3));
  probe.heard(fresh(1));
  probe.heard(with_history(1));
  BOOST_TEST((probe.verdict() == Verdict::undecided));
  probe.heard(fresh(2));
  BOOST_TEST((probe.verdict() == Verdict::may_join));
}

BOOST_AUTO_TEST_CASE(the_question_is_repeated) {
  HistoryProbe probe = probe_of(4, 3);
  std::vector<std::uint64_t> asked_at;
  for (std::uint64_t t = 0; t < 8; ++t) {
    if (probe.tick()) asked_at.push_back(t);
  }
  const std::vector<std::uint64_t> expected{0, 3, 6};
  BOOST_TEST(asked_at == expected, boost::test_tools::per_element());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::history_probe_test
