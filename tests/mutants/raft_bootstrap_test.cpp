// How a Raft group begins: members with empty stores ask each other whether there is a history, as app/node/ does,
// while any of them dies at any moment and the last one comes late. Nobody lost a store, so nobody may be refused.
#include <boost/test/unit_test.hpp>
#include <deque>

#include "app/node/startup/history_probe.hpp"
#include "core/random.hpp"
#include "crypto/authenticator.hpp"
#include "raft/engine.hpp"

namespace breakwater::testing::raft_bootstrap_test {
namespace {

using raft::RaftEngine;

constexpr std::uint32_t kMembers = 3;

class NewRaftGroup {
 public:
  explicit NewRaftGroup(std::uint64_t seed) : random_(seed) {}

  void tick(std::uint32_t id) {
    Member& member = members_[id];
    if (member.engine == nullptr) return;
    if (member.probe) {
      if (member.probe->tick()) send(id, std::nullopt, status(id, true));
      if (member.probe->verdict() == HistoryProbe::Verdict::has_history) refused_ = true;
      if (member.probe->verdict() == HistoryProbe::Verdict::may_join) member.probe->joined();
      if (member.probe->verdict() != HistoryProbe::Verdict::may_begin) return;
      member.joined = true;
      member.probe.reset();
    }
    member.engine->tick(AgreedTime(++now_us_));
    perform(id);
  }
  void start(std::uint32_t id) {
    Member& member = members_[id];
    if (member.engine != nullptr) return;
    raft::Config config;
    config.self = ReplicaId(id);
    Recovered recovered;
    recovered.journal.assign(member.journal.begin(), member.journal.end());
    member.engine = RaftEngine::create(config, recovered).value();
    if (!member.joined) member.probe.emplace(ReplicaId(id), config.quorums, std::nullopt, 10);
  }
  void die(std::uint32_t id) { members_[id].engine.reset(); }

  // Delivers some of the messages in flight.
  void deliver(std::uint32_t percent) {
    for (std::size_t waiting = links_.size(); waiting > 0; --waiting) {
      const auto [from, to, message] = std::move(links_.front());
      links_.pop_front();
      if (random_.percent(percent)) receive(from, to, message);
    }
  }
  bool is_refused() const { return refused_; }
  bool has_leader() const {
    return std::ranges::any_of(members_, [](const Member& m) { return m.engine && m.engine->status().answers; });
  }
  Random& random() { return random_; }

 private:
  struct Member {
    bool joined = false;  // its store is claimed
    std::map<Bytes, Bytes> journal;
    std::optional<HistoryProbe> probe;
    std::unique_ptr<RaftEngine> engine;  // null: no process
  };
  struct Sent {
    std::uint32_t from, to;
    MessagePtr message;
  };

  MessagePtr status(std::uint32_t id, bool asks) const {
    const EngineStatus own = members_[id].engine->status();
    return std::make_shared<raft::Status>(ReplicaId(id), own.view, own.chosen, own.chosen, asks);
  }
  void send(std::uint32_t from, std::optional<ReplicaId> to, const MessagePtr& message) {
    for (std::uint32_t id = 0; id < kMembers; ++id) {
      if (id != from && (!to || to->value == id)) links_.push_back({from, id, message});
    }
  }
  void receive(std::uint32_t from, std::uint32_t id, const MessagePtr& message) {
    Member& member = members_[id];
    if (member.engine == nullptr) return;
    if (member.probe) {
      const auto* peer_status = dynamic_cast<const raft::Status*>(message.get());
      if (peer_status != nullptr) member.probe->heard({ReplicaId(from), peer_status->term.value > 0, true});
      return;
    }
    member.engine->step(std::move(*channel_.authenticate(message, ReplicaId(from)).good));
    perform(id);
  }
  void perform(std::uint32_t id) {
    Member& member = members_[id];
    for (Ready ready = member.engine->finish_round(); !ready.empty(); ready = member.engine->finish_round()) {
      for (const Record& record : ready.persist) {
        if (record.table == Table::journal && record.value) member.journal[record.key] = *record.value;
      }
      if (!ready.persist.empty()) member.engine->persisted(ready.token);
      for (const Outbound& sent : ready.send) send(id, sent.to, sent.message);
      for (const Committed& slot : ready.execute) member.engine->executed(slot, {});
    }
  }

  Random random_;
  std::array<Member, kMembers> members_;
  std::deque<Sent> links_;
  ChannelAuthenticator channel_;
  std::uint64_t now_us_ = 1'700'000'000'000'000;
  bool refused_ = false;
};

}  // namespace

BOOST_AUTO_TEST_SUITE(directed)

BOOST_AUTO_TEST_CASE(raft_begins_early) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    NewRaftGroup group(seed);
    Random& random = group.random();
    const std::uint64_t late = random.below(2000);  // member 2 starts then
    for (std::uint64_t step = 0; step < 3000 && !group.is_refused(); ++step) {
      const auto id = static_cast<std::uint32_t>(random.below(step < late ? kMembers - 1 : kMembers));
      if (random.percent(1)) group.die(id);
      else if (random.percent(5)) group.start(id);
      group.tick(id);
      group.deliver(70);
    }
    for (std::uint32_t id = 0; id < kMembers; ++id) group.start(id);
    for (int step = 0; step < 2000 && !group.is_refused() && !group.has_leader(); ++step) {
      for (std::uint32_t id = 0; id < kMembers; ++id) group.tick(id);
      group.deliver(100);
    }
    if (group.is_refused()) {
      BOOST_ERROR("violated: joining: a member that lost nothing is refused for good, in world " << seed);
      return;
    }
    BOOST_TEST_REQUIRE(group.has_leader(), "violated: liveness: no leader in world " << seed);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::raft_bootstrap_test
