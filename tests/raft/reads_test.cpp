// Read-index: what may confirm that a leader still leads.
#include <boost/test/unit_test.hpp>

#include "crypto/authenticator.hpp"
#include "crypto/batch.hpp"
#include "raft/engine.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::raft::raft_reads_test {
namespace {

const ChannelAuthenticator kChannel;

// Returns what the engine sends in answer, once its transaction is durable.
std::vector<Outbound> step(RaftEngine& engine, const MessagePtr& message) {
  engine.step(std::move(*kChannel.authenticate(message, message->sender()).good));
  std::vector<Outbound> sent;
  for (Ready ready = engine.finish_round(); !ready.empty(); ready = engine.finish_round()) {
    if (!ready.persist.empty()) engine.persisted({ready.token});
    std::ranges::move(ready.send, std::back_inserter(sent));
  }
  return sent;
}

MessagePtr append_of(std::uint64_t term, std::uint64_t round) {
  return std::make_shared<AppendEntries>(ReplicaId(0), ViewNumber(term), SequenceNumber(0), ViewNumber(0),
                                         SequenceNumber(0), round, AgreedTime(0), std::vector<Entry>{});
}

std::optional<std::uint64_t> round_in(const std::vector<Outbound>& sent) {
  for (const Outbound& outbound : sent) {
    const auto* result = dynamic_cast<const AppendEntriesResult*>(outbound.message.get());
    if (result != nullptr) return result->round;
  }
  return std::nullopt;
}

MessagePtr answer_of_stuck_follower(const Message& message, AgreedTime now) {
  const ReplicaId self(1);
  const SequenceNumber stored(1);
  if (const auto* ask = dynamic_cast<const RequestVote*>(&message))
    return std::make_shared<RequestVoteResult>(self, ask->term, ask->pre_vote, true, now);
  const auto* append = dynamic_cast<const AppendEntries*>(&message);
  if (append == nullptr) return nullptr;
  return std::make_shared<AppendEntriesResult>(self, append->term, true, stored, SequenceNumber(0), stored,
                                               append->round, now);
}

BOOST_AUTO_TEST_SUITE(raft_reads)

// Replica 0 led in term 1, died, and now leads in term 2, where it counts its rounds from 1 again. A delayed append
// from term 1 must not confirm a round of term 2.
BOOST_AUTO_TEST_CASE(an_append_of_an_earlier_term_confirms_no_round) {
  Config config;
  config.self = ReplicaId(1);
  auto created = RaftEngine::create(config, {});
  BOOST_REQUIRE(created.has_value());
  RaftEngine& engine = **created;
  BOOST_TEST(round_in(step(engine, append_of(1, 7))).value_or(0) == 7u);
  BOOST_TEST(round_in(step(engine, append_of(2, 1))).value_or(0) == 1u);
  const auto answer = round_in(step(engine, append_of(1, 40)));
  BOOST_REQUIRE(answer.has_value());  // so that an old leader learns of the term
  BOOST_TEST(*answer == 0u);
}

// The follower answers each heartbeat, but has stored only the leader's first entry, as if its disk were full.
BOOST_AUTO_TEST_CASE(a_read_overtakes_an_open_entry_only_within_the_skew_of_clocks) {
  for (const std::uint64_t seconds : {4, 6}) {
    Config config;
    config.self = ReplicaId(0);
    const std::unique_ptr<RaftEngine> engine = RaftEngine::create(config, {}).value();
    AgreedTime now(1'700'000'000'000'000);
    std::size_t reads_answered = 0;
    const auto tick = [&] {
      engine->tick(now = now.plus(10'000));
      for (Ready ready = engine->finish_round(); !ready.empty(); ready = engine->finish_round()) {
        if (!ready.persist.empty()) engine->persisted({ready.token});
        for (const Committed& slot : ready.execute) engine->executed(slot, {});
        reads_answered += ready.answer.size();
        for (const Outbound& outbound : ready.send) {
          if (const MessagePtr answer = answer_of_stuck_follower(*outbound.message, now))
            engine->step(std::move(*kChannel.authenticate(answer, answer->sender()).good));
        }
      }
    };
    const auto submit = [&](std::uint64_t number, bool is_read) {
      const auto request = std::make_shared<const Request>(
          make_request(ClientId(1), RequestNumber(number), encode_commands({to_bytes("x")}), {}));
      engine->submit(kChannel.authenticate(request).value(), is_read);
    };

    for (int ticks = 0; ticks < 1000; ++ticks) tick();
    BOOST_REQUIRE(engine->status().executed == SequenceNumber(1));
    submit(1, false);
    for (std::uint64_t ticks = 0; ticks < 100 * seconds; ++ticks) tick();
    submit(2, true);
    for (int ticks = 0; ticks < 10; ++ticks) tick();
    BOOST_TEST(reads_answered == (seconds == 4 ? 1u : 0u));
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::raft::raft_reads_test
