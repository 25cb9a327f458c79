// Directed scenarios for the mutants of Raft. Each case is named after its mutant. It passes without a mutant. With its
// mutant, an oracle of the simulator (lab/raft/oracles.hpp) objects. The engines are real, but the test
// drives every step: a tick, or the messages of one link.
#include <fmt/format.h>

#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <deque>

#include "crypto/authenticator.hpp"
#include "crypto/batch.hpp"
#include "lab/raft/oracles.hpp"
#include "raft/engine.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::testing::raft_test {
namespace {

using raft::RaftEngine;

class RaftGroup {
 public:
  explicit RaftGroup(std::uint32_t n, const raft::Config& config = {}) : config_(config), members_(n) {
    for (std::uint32_t id = 0; id < n; ++id) start(id);
  }

  // --- what happens to a replica
  void tick(std::uint32_t id) {
    members_[id].engine->tick(AgreedTime(++now_us_ + members_[id].clock_ahead_us));
    perform(id);
  }
  void set_clock_ahead(std::uint32_t id, std::uint64_t us) { members_[id].clock_ahead_us = us; }
  // The process dies and starts again from what is durable.
  void restart(std::uint32_t id) { start(id); }
  void submit(std::uint32_t id) {
    Request request = make_request(ClientId(1), RequestNumber(++requests_), encode_commands({to_bytes("command")}), {});
    oracles_.submitted(request);
    auto verified = channel_.authenticate(std::make_shared<const Request>(std::move(request)));
    members_[id].engine->submit(std::move(*verified), false);
    perform(id);
  }

  // --- what happens to messages: they wait until they are handed over, or lost
  // Delivers the first message that waits on this link.
  void hand_over_one(std::uint32_t from, std::uint32_t to) {
    std::deque<MessagePtr>& waiting = links_[{from, to}];
    BOOST_REQUIRE(!waiting.empty());
    Authenticated authenticated = channel_.authenticate(waiting.front(), ReplicaId(from));
    waiting.pop_front();
    members_[to].engine->step(std::move(*authenticated.good));
    perform(to);
  }
  // Delivers the messages that wait on this link now, but not the messages that they cause.
  void hand_over(std::uint32_t from, std::uint32_t to) {
    for (std::size_t left = links_[{from, to}].size(); left > 0; --left) hand_over_one(from, to);
  }
  // Delivers messages between these replicas until none is left.
  void hand_over_all(const std::vector<std::uint32_t>& ids) {
    const auto waits = [&](std::uint32_t a, std::uint32_t b) { return !links_[{a, b}].empty(); };
    for (bool moved = true; moved;) {
      moved = false;
      for (const std::uint32_t from : ids) {
        for (const std::uint32_t to : ids) {
          if (!waits(from, to)) continue;
          hand_over(from, to);
          moved = true;
        }
      }
    }
  }
  void lose_all() { links_.clear(); }

  // --- steps of a schedule
  // Delivers nothing until no replica hears a leader any more, and every leader has stepped down.
  void be_silent() {
    for (std::uint32_t id = 0; id < members_.size(); ++id) {
      for (int ticks = 0; ticks < 250; ++ticks) tick(id);
    }
    lose_all();
  }
  // Makes `id` leader with the votes of `voters`, in the next term that they allow. Its first messages stay queued.
  void elect(std::uint32_t id, const std::vector<std::uint32_t>& voters) {
    for (int elections = 0; elections < 5 && !leads(id); ++elections) {
      tick_until_asks(id, voters.front());
      for (int steps = 0; steps < 4 && !leads(id); ++steps) {
        for (const std::uint32_t voter : voters) hand_over(id, voter);
        for (const std::uint32_t voter : voters) {
          if (!leads(id)) hand_over(voter, id);
        }
      }
    }
    BOOST_TEST_REQUIRE(leads(id));
  }
  // `id` gets the pre-vote of `other` and asks for votes. Its vote request stays queued.
  void become_candidate(std::uint32_t id, std::uint32_t other) {
    tick_until_asks(id, other);
    hand_over(id, other);
    hand_over(other, id);
    const auto question = asks(id, other);
    BOOST_TEST_REQUIRE(question != nullptr);
    BOOST_TEST_REQUIRE(!question->pre_vote);
  }

  // --- inspection
  std::uint64_t term(std::uint32_t id) const { return members_[id].engine->status().view.value; }
  std::uint64_t committed(std::uint32_t id) const { return members_[id].engine->status().chosen.value; }
  bool leads(std::uint32_t id) const { return members_[id].engine->status().role == ReplicaRole::leader; }
  std::uint64_t entries(std::uint32_t id) const {
    return static_cast<std::uint64_t>(
        std::ranges::count_if(members_[id].journal, [](const auto& record) { return record.first.at(0) == 'e'; }));
  }

  // Delivers everything from now on, until all have executed the same slots. Reports the first violated property.
  void check_safe_and_live() {
    for (int rounds = 0; rounds < 2000; ++rounds) {
      for (std::uint32_t id = 0; id < members_.size(); ++id) {
        tick(id);
        for (std::uint32_t to = 0; to < members_.size(); ++to) hand_over(id, to);
      }
    }
    const auto behind = [&](const Member& m) { return m.executed != members_[0].executed || m.executed.value == 0; };
    const bool is_live = std::ranges::none_of(members_, behind) &&
                         std::ranges::any_of(members_, [](const Member& m) { return m.engine->status().answers; });
    if (const auto& violation = oracles_.violation()) {
      BOOST_ERROR("violated: " << violation->property << ": " << violation->detail);
    } else if (!complaint_.empty()) {
      BOOST_ERROR("violated: " << complaint_);
    } else if (!is_live) {
      BOOST_ERROR("violated: liveness: not all have executed what one has");
    }
  }

 private:
  struct Member {
    std::unique_ptr<RaftEngine> engine;
    std::map<Bytes, Bytes> journal;
    std::map<std::uint64_t, Bytes> archive;
    SequenceNumber executed;
    std::uint64_t clock_ahead_us = 0;
  };

  // The last message that waits on this link, if it is a vote request.
  std::shared_ptr<const raft::RequestVote> asks(std::uint32_t id, std::uint32_t whom) {
    const auto& waiting = links_[{id, whom}];
    return waiting.empty() ? nullptr : std::dynamic_pointer_cast<const raft::RequestVote>(waiting.back());
  }
  void tick_until_asks(std::uint32_t id, std::uint32_t whom) {
    for (int ticks = 0; ticks < 1000 && asks(id, whom) == nullptr; ++ticks) tick(id);
    BOOST_TEST_REQUIRE(asks(id, whom) != nullptr);
  }

  void start(std::uint32_t id) {
    Member& member = members_[id];
    raft::Config config = config_;
    config.quorums = Quorums::crash(static_cast<std::uint32_t>(members_.size()));
    config.self = ReplicaId(id);
    Recovered recovered;
    recovered.journal.assign(member.journal.begin(), member.journal.end());
    recovered.delivered = member.executed;
    recovered.archived_from = SequenceNumber(member.executed.value == 0 ? 0 : 1);
    member.engine = RaftEngine::create(config, recovered).value();
    oracles_.started(ReplicaId(id), member.executed);
    tick(id);  // a process that has not ticked yet does not know the time
  }

  // Like the real loop: performs the transaction first, then the effects that wait for it.
  void perform(std::uint32_t id) {
    Member& member = members_[id];
    for (Ready ready = member.engine->finish_round(); !ready.empty(); ready = member.engine->finish_round()) {
      for (const Record& record : ready.persist) {
        oracles_.wrote(ReplicaId(id), record);
        if (record.table == Table::archive && record.value) {
          member.archive[raft::decode_archived(*record.value).value().sequence.value] = *record.value;
        }
        if (record.table != Table::journal) continue;
        if (record.value) {
          member.journal[record.key] = *record.value;
        } else {
          member.journal.erase(record.key);
        }
      }
      if (!ready.persist.empty()) member.engine->persisted({ready.token});
      for (const Outbound& sent : ready.send) send(id, sent);
      for (const Committed& slot : ready.execute) {
        member.executed = slot.sequence;
        oracles_.executed(ReplicaId(id), slot, {});
        // The others' clocks are right here.
        if (slot.batch != nullptr && slot.batch->time.value > now_us_ + config_.max_clock_skew_us) {
          complaint_ = fmt::format("agreed-time: slot {} has a time that is far ahead", slot.sequence.value);
        }
        Execution execution;
        if (slot.checkpoint_due) execution.state = kNullDigest;
        member.engine->executed(slot, execution);
      }
      for (const ArchiveRead& read : ready.serve) serve(id, read);
      if (ready.load_snapshot && !needs_snapshot(id)) {
        complaint_ = "archive: a snapshot is offered although the archive has what the others lack";
      }
    }
  }
  void serve(std::uint32_t id, const ArchiveRead& read) {
    for (std::uint64_t n = read.first.value; n <= read.last.value && members_[id].archive.contains(n); ++n) {
      auto slot = raft::decode_archived(members_[id].archive[n]).value();
      send(id, {read.to, std::make_shared<raft::CommittedSlot>(ReplicaId(id), std::move(slot)), std::nullopt});
    }
  }
  // True if a replica is so far behind that the configuration asks for a snapshot. Every archive here begins at slot 1.
  bool needs_snapshot(std::uint32_t id) const {
    return std::ranges::any_of(members_, [&](const Member& m) {
      return m.executed.value + config_.snapshot_lag <= members_[id].executed.value;
    });
  }
  void send(std::uint32_t from, const Outbound& sent) {
    oracles_.sent_message(ReplicaId(from), sent.to, *sent.message);
    for (std::uint32_t to = 0; to < members_.size(); ++to) {
      if (to != from && (!sent.to || sent.to->value == to)) links_[{from, to}].push_back(sent.message);
    }
  }

  const raft::Config config_;
  std::vector<Member> members_;
  std::string complaint_;
  std::map<std::pair<std::uint32_t, std::uint32_t>, std::deque<MessagePtr>> links_;
  ChannelAuthenticator channel_;
  sim::RaftOracles oracles_;
  std::uint64_t now_us_ = 1'700'000'000'000'000;
  std::uint64_t requests_ = 0;
};

}  // namespace

BOOST_AUTO_TEST_SUITE(directed)

// Figure 8 of the Raft paper, with replicas counted from 0. In term 3, an entry of term 1 reaches a majority without an
// entry of term 3 after it. Replica 4, of term 2, may still lead and replace it. Seeds do not reach this case: a leader
// begins its term with an entry, and sends it together with the earlier entries, unless those fill a message exactly.
BOOST_AUTO_TEST_CASE(raft_commits_prior_term) {
  RaftGroup group(5);
  group.elect(0, {1, 3});  // replica 2 lags
  group.hand_over_all({0, 1, 3, 4});
  while (group.committed(0) + 1 < raft::kMaxEntriesPerAppend) {
    group.submit(0);
    group.hand_over_all({0, 1, 3, 4});
  }
  group.lose_all();
  group.submit(0);  // (a) the entry, at replicas 0 and 1
  group.hand_over(0, 1);
  BOOST_TEST_REQUIRE(group.entries(1) == raft::kMaxEntriesPerAppend);
  BOOST_TEST_REQUIRE(group.entries(2) == 0u);
  group.be_silent();
  group.elect(4, {2, 3});  // (b) another entry in its place, at replica 4 alone
  BOOST_TEST_REQUIRE(group.term(4) == 2u);
  group.be_silent();
  group.elect(0, {1, 2});  // (c) replica 2 gets the entry of term 1; only replica 1 gets the entry of term 3
  BOOST_TEST_REQUIRE(group.term(0) == 3u);
  group.hand_over_all({0, 1});
  while (group.entries(2) == 0) {  // probes find where the logs match, and then the first append arrives
    group.hand_over_one(0, 2);
    group.hand_over(2, 0);
  }
  BOOST_TEST_REQUIRE(group.entries(2) == raft::kMaxEntriesPerAppend);
  group.be_silent();
  group.elect(4, {2, 3});  // (d) it replaces the entry
  group.check_safe_and_live();
}

// Replicas 0 and 1 ask for votes in term 2. Replica 2 votes for 0 and hears 0 lead. Only then, in the same term, does
// it get the request of 1. Its log is as short as that of 1, because the entries from 0 do not fit its log yet.
BOOST_AUTO_TEST_CASE(raft_vote_cleared) {
  RaftGroup group(3);
  group.elect(0, {1, 2});
  group.be_silent();  // the first entry of replica 0's term reaches nobody
  group.become_candidate(1, 2);
  group.elect(0, {2});
  BOOST_TEST_REQUIRE(group.term(0) == 2u);
  BOOST_TEST_REQUIRE(group.term(1) == 2u);
  group.hand_over(0, 2);
  BOOST_TEST_REQUIRE(group.entries(2) == 0u);
  group.hand_over(1, 2);
  group.hand_over(2, 1);
  group.check_safe_and_live();
}

// Replica 2 is restarted after it voted for 0, and before it hears that 1 asks in the same term.
BOOST_AUTO_TEST_CASE(raft_vote_not_persisted) {
  RaftGroup group(3);
  group.become_candidate(1, 2);
  group.elect(0, {2});
  BOOST_TEST_REQUIRE(group.term(0) == group.term(1));
  group.restart(2);
  group.hand_over(1, 2);
  group.hand_over(2, 1);
  group.check_safe_and_live();
}

// The leader's clock jumps a year ahead while a request waits.
BOOST_AUTO_TEST_CASE(raft_any_clock_leads) {
  RaftGroup group(3);
  group.elect(0, {1});
  group.hand_over_all({0, 1, 2});
  group.submit(0);
  group.hand_over_all({0, 1, 2});
  group.set_clock_ahead(0, 365ull * 86400 * 1'000'000);
  group.tick(0);
  group.submit(0);
  group.hand_over_all({0, 1, 2});
  group.check_safe_and_live();
}

// Replica 2 has 100 slots when the leader changes. It hears the new leader only when it lacks 30 slots, which is more
// than the leader holds in memory.
BOOST_AUTO_TEST_CASE(raft_needless_snapshot) {
  raft::Config config;
  config.checkpoint_interval = config.log_window = 8;
  config.snapshot_lag = 64;
  RaftGroup group(3, config);
  group.elect(0, {1});
  const auto sell_until = [&](std::uint32_t leader, std::uint64_t slots, const std::vector<std::uint32_t>& who) {
    while (group.committed(leader) < slots) {
      group.submit(leader);
      group.hand_over_all(who);
      for (const std::uint32_t id : who) group.tick(id);
      group.hand_over_all(who);
    }
  };
  sell_until(0, 100, {0, 1, 2});
  group.be_silent();
  group.elect(1, {0});
  group.lose_all();
  sell_until(1, 130, {0, 1});
  group.check_safe_and_live();
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::raft_test
