// A follower lacks more entries than the leader holds in memory. It catches up from the archive, or with a snapshot.
#include <boost/test/unit_test.hpp>
#include <deque>

#include "crypto/authenticator.hpp"
#include "raft/engine.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::raft::raft_catch_up_test {
namespace {

const ChannelAuthenticator kChannel;
constexpr std::uint64_t kNow = 1'700'000'000'000'000;

Config config_of(std::uint32_t self, std::uint64_t window = 8) {
  Config config;
  config.self = ReplicaId(self);
  config.checkpoint_interval = 8;
  config.log_window = window;
  return config;
}

// One engine, whose effects are performed and kept.
struct Member {
  explicit Member(std::uint32_t self, std::uint64_t window = 8)
      : engine(RaftEngine::create(config_of(self, window), {}).value()) {
    tick();
  }

  void tick() {
    engine->tick(AgreedTime(now_us));
    perform();
  }
  void hear(const MessagePtr& message) {
    engine->step(std::move(*kChannel.authenticate(message, message->sender()).good));
    perform();
  }
  void propose(std::size_t bytes = 10) {
    const Bytes commands = encode_commands({Bytes(bytes)});
    Request request = make_request(ClientId(1), RequestNumber(++requests), commands, {});
    engine->submit(std::move(*kChannel.authenticate(std::make_shared<const Request>(std::move(request)))), false);
    perform();
  }
  void perform() {
    for (Ready ready = engine->finish_round(); !ready.empty(); ready = engine->finish_round()) {
      if (!ready.persist.empty()) engine->persisted({ready.token});
      std::ranges::move(ready.send, std::back_inserter(sent));
      std::ranges::move(ready.serve, std::back_inserter(served));
      for (const Committed& slot : ready.execute) {
        Execution execution;
        if (slot.checkpoint_due) execution.state = kNullDigest;
        engine->executed(slot, execution);
      }
      if (ready.fetch) fetches.push_back(*ready.fetch);
      for (const Rejected& rejected : ready.rejected) last_refusal = rejected.reason;
      installs += ready.install ? 1 : 0;
      if (ready.install) engine->installed(can_install);
      reads += ready.answer.size();
    }
  }
  std::vector<std::shared_ptr<const AppendEntries>> take_appends_to(std::uint32_t id) {
    std::vector<std::shared_ptr<const AppendEntries>> appends;
    std::erase_if(sent, [&](const Outbound& outbound) {
      const auto append = std::dynamic_pointer_cast<const AppendEntries>(outbound.message);
      if (append == nullptr || outbound.to != ReplicaId(id)) return false;
      appends.push_back(append);
      return true;
    });
    return appends;
  }

  std::unique_ptr<RaftEngine> engine;
  std::uint64_t now_us = kNow;
  std::uint64_t requests = 0;
  std::vector<Outbound> sent;
  std::vector<ArchiveRead> served;
  std::vector<Fetch> fetches;
  int installs = 0;
  bool can_install = true;
  std::size_t reads = 0;
  std::optional<RejectReason> last_refusal;
};

// Replica 0, with the votes of replica 1.
struct Leader : Member {
  explicit Leader(std::uint64_t window = 8) : Member(0, window) {
    for (int ticks = 0; ticks < 1000 && engine->status().role != ReplicaRole::leader; ++ticks) {
      tick();
      const ViewNumber term = engine->status().view;
      hear(std::make_shared<RequestVoteResult>(ReplicaId(1), term.next(), true, true, AgreedTime(kNow)));
      hear(std::make_shared<RequestVoteResult>(ReplicaId(1), engine->status().view, false, true, AgreedTime(kNow)));
    }
    BOOST_TEST_REQUIRE(engine->status().role == ReplicaRole::leader);
  }
  // Follower `id` answers that it has everything that was sent to it.
  void let_answer(std::uint32_t id) {
    for (const auto& append : take_appends_to(id)) hear(answer_to(*append, id));
  }
  std::shared_ptr<const AppendEntriesResult> answer_to(const AppendEntries& append, std::uint32_t id) const {
    const SequenceNumber last = append.previous_index.plus(append.entries.size());
    return std::make_shared<AppendEntriesResult>(ReplicaId(id), append.term, true, last,
                                                 std::min(last, append.leader_commit), append.previous_index,
                                                 append.round, AgreedTime(now_us));
  }
};

BOOST_AUTO_TEST_SUITE(raft_catch_up)

// A follower answers no append. Then a checkpoint takes the entries that it lacks out of the leader's memory.
BOOST_AUTO_TEST_CASE(a_heartbeat_names_no_entry_that_is_forgotten) {
  Leader leader;
  leader.let_answer(1);
  leader.let_answer(2);
  const std::uint64_t window = config_of(0).log_window;
  std::uint64_t sent = 0, committed = 0;  // slots: to replica 2, and in all
  while (committed % window != 0 || committed <= sent + window) {
    leader.propose();
    leader.let_answer(1);
    for (const auto& append : leader.take_appends_to(2)) sent = append->previous_index.value + append->entries.size();
    committed = leader.engine->status().chosen.value;
  }
  for (std::uint64_t ticks = 0; ticks < 2 * config_of(0).heartbeat_ticks; ++ticks) leader.tick();
  BOOST_TEST(leader.served.empty());  // the appends may still be under way
  for (const auto& append : leader.take_appends_to(2)) {
    leader.hear(leader.answer_to(*append, 2));
    const std::uint64_t previous = append->previous_index.value;
    if (previous != 0) BOOST_TEST(previous + window >= committed, "entry " << previous << " is named");
  }
  leader.tick();
  leader.tick();
  BOOST_TEST_REQUIRE(leader.served.size() == 1u);
  BOOST_TEST(leader.served.back().to == ReplicaId(2));
}

// Answers wait longer and longer at a busy leader, until the delay exceeds the allowed clock skew.
BOOST_AUTO_TEST_CASE(a_late_answer_is_not_clock_skew) {
  Leader leader;
  std::deque<std::shared_ptr<const AppendEntriesResult>> waiting;
  const std::uint64_t ticks = 4 * config_of(0).max_clock_skew_us / 10'000;
  for (std::uint64_t tick = 0; tick < ticks; ++tick) {
    leader.now_us += 10'000;
    leader.tick();
    for (const auto& append : leader.take_appends_to(1)) waiting.push_back(leader.answer_to(*append, 1));
    while (!waiting.empty() && (waiting.front()->clock.value - kNow) * 2 <= leader.now_us - kNow) {
      leader.hear(waiting.front());
      waiting.pop_front();
    }
    BOOST_REQUIRE(leader.engine->status().role == ReplicaRole::leader);
  }
  leader.now_us += 2 * config_of(0).max_clock_skew_us;  // the leader's own clock jumps
  leader.tick();
  BOOST_TEST(leader.engine->status().role != ReplicaRole::leader);
}

// Returns for how many ticks, at most `ticks`, a replica leads while each answer takes `delay` ticks. After the first
// `drifting` ticks, in which its clock runs at double speed, that clock keeps its lead.
static std::uint64_t ticks_led(std::uint64_t ticks, std::uint64_t drifting, std::uint64_t delay) {
  Leader leader;
  std::deque<std::pair<std::uint64_t, std::shared_ptr<const AppendEntriesResult>>> on_their_way;
  std::uint64_t tick = 0;
  for (; tick < ticks && leader.engine->status().role == ReplicaRole::leader; ++tick) {
    leader.now_us += tick < drifting ? 20'000 : 10'000;
    leader.tick();
    for (const auto& append : leader.take_appends_to(1)) {
      auto answer = std::make_shared<AppendEntriesResult>(*leader.answer_to(*append, 1));
      answer->clock = AgreedTime(kNow + (tick + 1) * 10'000);
      on_their_way.emplace_back(tick + delay, answer);
    }
    for (; !on_their_way.empty() && on_their_way.front().first <= tick; on_their_way.pop_front()) {
      leader.hear(on_their_way.front().second);
    }
  }
  return tick;
}

BOOST_AUTO_TEST_CASE(clock_skew_is_seen_over_a_slow_network) {
  const std::uint64_t skew = config_of(0).max_clock_skew_us / 10'000, timeout = config_of(0).election_timeout_ticks;
  for (const std::uint64_t delay : {std::uint64_t{1}, timeout / 4, 2 * timeout / 3}) {
    const std::uint64_t led = ticks_led(4 * skew, 4 * skew, delay);
    BOOST_TEST(led > skew, "with a delay of " << delay << " it led for " << led << " ticks");
    BOOST_TEST(led < 2 * skew, "with a delay of " << delay << " it led for " << led << " ticks");
    BOOST_TEST(ticks_led(4 * skew, skew - 1, delay) == 4 * skew);  // just within the allowed skew
  }
}

// The entries of earlier terms may hold a lease that has ended by now.
BOOST_AUTO_TEST_CASE(a_new_leader_reads_through_the_log) {
  Leader leader;
  const Request request = make_request(ClientId(1), RequestNumber(1), encode_commands({Bytes(1)}), {});
  const auto read = *kChannel.authenticate(std::make_shared<const Request>(request));
  const auto reads_after_submit = [&] {
    leader.engine->submit(read, true);
    const std::vector<ResourceUsage> held = leader.engine->status(Detail::full).held;
    return std::ranges::find(held, "reads", &ResourceUsage::what)->count;
  };
  BOOST_TEST(reads_after_submit() == 0u);
  leader.tick();
  leader.let_answer(1);
  BOOST_TEST(reads_after_submit() == 1u);
}

// Large entries would take hundreds of megabytes. A follower that was down gets them from the archive.
BOOST_AUTO_TEST_CASE(large_entries_leave_the_memory_sooner) {
  for (const std::size_t bytes : {std::size_t{100}, std::size_t{200'000}}) {
    Leader leader(512);
    for (int i = 0; i < 200; ++i) {
      leader.propose(bytes);
      leader.let_answer(1);
    }
    for (std::uint64_t ticks = 0; ticks < 4 * config_of(0).heartbeat_ticks; ++ticks) {
      leader.tick();
      leader.let_answer(2);
    }
    BOOST_TEST(leader.served.empty() == (bytes == 100));
  }
}

// Installing a snapshot discards the archive. While slots arrive, that loss is needless.
BOOST_AUTO_TEST_CASE(a_snapshot_is_called_off_when_slots_arrive) {
  for (const bool slots_arrive : {false, true}) {
    Member follower(1);
    const ViewNumber term(1);
    const SequenceNumber checkpoint(16);
    const Entry nothing{term, nullptr};
    follower.hear(std::make_shared<InstallSnapshot>(ReplicaId(0), term, checkpoint,
                                                    encode_archived({checkpoint, nothing}), kNullDigest));
    BOOST_TEST(follower.fetches.size() == 1u);
    if (slots_arrive) {
      follower.hear(std::make_shared<CommittedSlot>(ReplicaId(0), ArchivedEntry{SequenceNumber(1), nothing}));
      BOOST_TEST(follower.engine->status().executed.value == 1u);
    }
    follower.engine->fetched(checkpoint, true);
    follower.perform();
    BOOST_TEST(follower.installs == (slots_arrive ? 0 : 1));
  }
}

// Slot 2 waits behind a slot that may end the configuration. That slot executes in the round that installs a snapshot.
BOOST_AUTO_TEST_CASE(no_slot_is_handed_out_while_a_snapshot_is_installed) {
  const ViewNumber term(1);
  const SequenceNumber none(0), checkpoint(16);
  const Entry nothing{term, nullptr};
  const Request reconfigure = make_request(ClientId(1), RequestNumber(1), encode_commands({{kReconfigureCommand}}), {});
  const Entry may_end{term, make_batch(AgreedTime(kNow), {std::make_shared<const Request>(reconfigure)})};
  const std::vector<MessagePtr> one_round = {
      std::make_shared<AppendEntries>(ReplicaId(0), term, none, ViewNumber(0), SequenceNumber(2), 0, AgreedTime(kNow),
                                      std::vector{may_end, nothing}),
      std::make_shared<InstallSnapshot>(ReplicaId(0), term, checkpoint, encode_archived({checkpoint, nothing}),
                                        kNullDigest)};

  for (const bool can_install : {true, false}) {
    Member follower(1);
    follower.can_install = can_install;
    for (const MessagePtr& message : one_round)
      follower.engine->step(std::move(*kChannel.authenticate(message, message->sender()).good));
    follower.engine->fetched(checkpoint, true);  // it began after an earlier offer
    follower.perform();

    BOOST_TEST(follower.installs == 1);
    BOOST_TEST(follower.engine->status().executed.value == (can_install ? 16u : 2u));
  }
}

BOOST_AUTO_TEST_CASE(a_follower_names_why_it_refuses) {
  Member follower(2);
  const auto refuses = [&](const MessagePtr& message, RejectReason reason) {
    follower.last_refusal.reset();
    follower.hear(message);
    return follower.last_refusal == reason;
  };
  const auto vote_for = [](std::uint32_t id, std::uint64_t term, std::uint64_t last) {
    return std::make_shared<RequestVote>(ReplicaId(id), ViewNumber(term), false, SequenceNumber(last),
                                         ViewNumber(last));
  };
  const auto first_entry = [](std::uint64_t term) {
    return std::make_shared<AppendEntries>(ReplicaId(0), ViewNumber(term), SequenceNumber(0), ViewNumber(0),
                                           SequenceNumber(1), 0, AgreedTime(kNow),
                                           std::vector<Entry>{{ViewNumber(term), nullptr}});
  };
  follower.hear(vote_for(0, 1, 0));
  BOOST_TEST(refuses(vote_for(1, 1, 0), RejectReason::already_voted));
  follower.hear(first_entry(1));
  BOOST_TEST(refuses(vote_for(1, 1, 0), RejectReason::log_behind));
  BOOST_TEST(refuses(vote_for(1, 2, 1), RejectReason::leader_is_alive));
  BOOST_TEST(refuses(first_entry(2), RejectReason::conflicts_with_committed));
  BOOST_TEST(refuses(vote_for(1, 1, 1), RejectReason::stale_term));
  BOOST_TEST(
      refuses(std::make_shared<InstallSnapshot>(ReplicaId(0), ViewNumber(2), SequenceNumber(8), Bytes(), kNullDigest),
              RejectReason::bad_snapshot));
  BOOST_TEST(refuses(std::make_shared<InstallSnapshotResult>(ReplicaId(1), ViewNumber(2), SequenceNumber(8)),
                     RejectReason::not_leader));
}

// Replica 1, which follows replica 0 in term 1.
struct Relay : Member {
  Relay() : Member(1) { hear_append(); }
  void hear_append(std::vector<Entry> committed = {}) {
    hear(std::make_shared<AppendEntries>(ReplicaId(0), ViewNumber(1), SequenceNumber(0), ViewNumber(0),
                                         SequenceNumber(committed.size()), 0, AgreedTime(kNow), committed));
  }
};

BOOST_FIXTURE_TEST_CASE(a_follower_answers_a_read_when_it_has_executed_the_index_of_that_read, Relay) {
  propose();
  const RequestPtr read = sent.back().message->relayed_client_request();
  const RequestKey key{read->client, read->number};
  hear(std::make_shared<ReadIndex>(ReplicaId(0), ViewNumber(1), key, kNullDigest, SequenceNumber(0)));
  for (int copy = 0; copy < 2; ++copy)
    hear(std::make_shared<ReadIndex>(ReplicaId(0), ViewNumber(1), key, read->digest, SequenceNumber(1)));
  BOOST_TEST(reads == 0u);
  hear_append({{ViewNumber(1), nullptr}});
  BOOST_TEST(reads == 1u);
}

BOOST_FIXTURE_TEST_CASE(a_follower_relays_one_window_of_a_flood_and_forgets_what_the_leader_ignores, Relay) {
  for (int flood = 0; flood < 2; ++flood) {
    sent.clear();
    for (int i = 0; i < 2000; ++i) propose();
    BOOST_TEST(sent.size() == kCreditWindow / work_of(*sent.at(0).message->relayed_client_request()));
    for (std::uint64_t ticks = 0; ticks < 2 * config_of(1).election_timeout_ticks; ++ticks) {
      tick();
      hear_append();
    }
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::raft::raft_catch_up_test
