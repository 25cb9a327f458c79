// The checkers of invariants object when a rule is broken. The simulator shows that they are quiet otherwise.
#include <boost/test/unit_test.hpp>

#include "pbft/invariants.hpp"
#include "raft/invariants.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::invariants_test {
namespace {

template <class Invariants, class Config, class Log>
struct Checked {
  Config config;
  typename Invariants::State state;
  Log log;

  // Checks this state, and then a changed copy.
  std::string broken_by(void (*change)(Checked&)) {
    config.checks_all_invariants = true;
    Invariants invariants;
    BOOST_REQUIRE(invariants.check(config, state, log) == nullptr);
    Checked next = *this;
    change(next);
    const char* const broken = invariants.check(next.config, next.state, next.log);
    return broken == nullptr ? "" : broken;
  }
  auto& slot() { return log.begin()->second; }
};

BOOST_AUTO_TEST_SUITE(invariants)

BOOST_AUTO_TEST_CASE(of_pbft) {
  using C = Checked<pbft::Invariants, pbft::Config, pbft::Invariants::Log>;
  C good;
  good.state.view = ViewNumber(4);
  good.state.low_watermark = good.state.delivered = good.state.executed = SequenceNumber(128);
  pbft::Slot& slot = good.log[SequenceNumber(129)];
  slot.pre_prepare.emplace().statement.view = good.state.view;
  slot.decided = kNullDigest;
  slot.pre_prepare->statement.digest = kNullDigest;
  slot.prepared.emplace().pre_prepare = *slot.pre_prepare;
  slot.prepared->prepares.entries.resize(2);
  const std::pair<const char*, void (*)(C&)> cases[] = {
      {"view never decreases", [](C& c) { c.state.view = {}; }},
      {"only for a later view", [](C& c) { c.state.is_changing_view = true; }},
      {"low watermark", [](C& c) { c.state.low_watermark = {}; }},
      {"never undone", [](C& c) { c.state.executed = {}; }},
      {"only committed", [](C& c) { c.state.delivered = {}; }},
      {"between the watermarks", [](C& c) { c.log[SequenceNumber(641)]; }},
      {"discards", [](C& c) { c.log.clear(); }},
      {"current primary", [](C& c) { c.slot().pre_prepare->statement.signer.id = 1; }},
      {"one digest", [](C& c) { c.slot().pre_prepare->statement.digest = Digest{{7}}; }},
      {"needs a quorum", [](C& c) { c.slot().prepared->prepares.entries.pop_back(); }},
      {"later certificate", [](C& c) { c.slot().prepared.reset(); }},
      {"committed-local", [](C& c) { c.slot().decided.reset(); }},
  };
  for (const auto& [rule, change] : cases) BOOST_TEST(good.broken_by(change).contains(rule), rule);
}

BOOST_AUTO_TEST_CASE(of_raft) {
  using C = Checked<raft::Invariants, raft::Config, raft::Log>;
  C good{{}, {ViewNumber(3), ReplicaId(0), true, SequenceNumber(1), SequenceNumber(0)}, {}};
  for (const unsigned term : {2, 3}) good.log.append({ViewNumber(term), nullptr});
  const std::pair<const char*, void (*)(C&)> cases[] = {
      {"term never decreases", [](C& c) { c.state.term = {}; }},
      {"commit index never", [](C& c) { c.state.commit_index = {}; }},
      {"only committed", [](C& c) { c.state.last_applied = SequenceNumber(2); }},
      {"within the log", [](C& c) { c.log = {}; }},
      {"for itself", [](C& c) { c.state.voted_for.reset(); }},
      {"votes once", [](C& c) { c.state.voted_for = c.config.self = ReplicaId(1); }},
      {"only appends", [](C& c) { c.log.truncate(SequenceNumber(2)); }},
      {"never changes", [](C& c) { (c.log = {}).append({ViewNumber(3), nullptr}); }},
      {"future term", [](C& c) { c.log.append({ViewNumber(4), nullptr}); }},
      {"along the log", [](C& c) { c.log.append({ViewNumber(1), nullptr}); }},
  };
  for (const auto& [rule, change] : cases) BOOST_TEST(good.broken_by(change).contains(rule), rule);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::invariants_test
