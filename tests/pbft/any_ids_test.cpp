// Groups whose members are not numbered 0 to n-1, as after a replica was replaced.
#include <boost/test/unit_test.hpp>
#include <deque>

#include "raft/engine.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/engine_rig.hpp"

namespace breakwater::any_ids_test {
namespace {

using namespace pbft;
using testing::EngineRig;

// Raft engines on a network that loses nothing. A member that is erased has crashed.
struct RaftGroup {
  explicit RaftGroup(const Quorums& quorums) {
    for (const ReplicaId id : quorums.ids()) {
      raft::Config config;
      config.quorums = quorums;
      config.self = id;
      engines[id] = raft::RaftEngine::create(config, {}).value();
    }
  }
  void run(int ticks) {
    for (; ticks > 0; --ticks) {
      now_us += 10'000;
      for (auto& [id, engine] : engines) {
        engine->tick(AgreedTime(now_us));
        for (const MessagePtr& message : std::exchange(inboxes[id], {})) {
          engine->step(std::move(*channel.authenticate(message, message->sender()).good));
        }
        perform(id, *engine);
      }
    }
  }
  void perform(ReplicaId self, raft::RaftEngine& engine) {
    for (Ready ready = engine.finish_round(); !ready.empty(); ready = engine.finish_round()) {
      if (!ready.persist.empty()) engine.persisted({ready.token});
      for (const Outbound& sent : ready.send) {
        if (sent.to) inboxes[*sent.to].push_back(sent.message);
        for (const auto& [id, other] : engines) {
          if (!sent.to && id != self) inboxes[id].push_back(sent.message);
        }
      }
      for (const Committed& slot : ready.execute) {
        if (slot.batch != nullptr) requests_executed[self] += slot.batch->requests.size();
        engine.executed(slot, {});
      }
    }
  }

  ChannelAuthenticator channel;
  std::map<ReplicaId, std::unique_ptr<raft::RaftEngine>> engines;
  std::map<ReplicaId, std::deque<MessagePtr>> inboxes;
  std::map<ReplicaId, std::size_t> requests_executed;
  std::uint64_t now_us = EngineRig::kNowUs;
};

BOOST_AUTO_TEST_SUITE(any_ids)

BOOST_AUTO_TEST_CASE(a_pbft_group_decides_and_changes_its_view) {
  const std::set members = {ReplicaId(1), ReplicaId(3), ReplicaId(8), ReplicaId(63)};
  EngineRig rig(63, Quorums::byzantine(4).among(members, ReplicaId(8)));
  BOOST_REQUIRE(rig.primary(0) == 8u);
  const BatchPtr batch = rig.batch(1);
  rig.step(rig.pre_prepare(0, 1, batch));
  for (const std::uint32_t non_member : {0u, 2u}) rig.step(rig.prepare(non_member, 0, 1, batch->digest));
  BOOST_TEST(std::ranges::count(rig.rejected, RejectReason::unknown_sender, &Rejected::reason) == 2);
  BOOST_TEST(rig.sent_of<Commit>().empty());

  for (std::uint64_t n = 1; n <= 8; ++n) rig.decide(0, n, rig.batch(n));
  for (const std::uint32_t id : {1u, 8u}) rig.step(rig.checkpoint(id, 8, rig.root_of(SequenceNumber(8))));
  BOOST_TEST(rig.engine->status().executed.value == 8u);
  BOOST_TEST(rig.engine->status().stable_checkpoint.value == 8u);

  rig.step_all({rig.view_change(1, 1), rig.view_change(3, 1)});
  BOOST_TEST(rig.sent_of<NewView>().size() == 1u);
  BOOST_TEST(rig.engine->status().role == ReplicaRole::primary);
  rig.restart();
  BOOST_TEST(rig.engine->status().view.value == 2u);  // it resigns
}

BOOST_AUTO_TEST_CASE(a_raft_group_commits_and_replaces_its_leader) {
  const Quorums quorums = Quorums::crash(3).among({ReplicaId(2), ReplicaId(7), ReplicaId(63)}, ReplicaId(7));
  RaftGroup group(quorums);
  for (const std::size_t number : {1u, 2u}) {
    group.run(1000);
    const auto leader = std::ranges::find_if(
        group.engines, [](const auto& e) { return e.second->status().role == ReplicaRole::leader; });
    BOOST_REQUIRE(leader != group.engines.end(), "no leader before request " << number);
    const auto request = std::make_shared<const Request>(
        make_request(ClientId(1), RequestNumber(number), encode_commands({to_bytes("command")}), {}));
    leader->second->submit(std::move(*group.channel.authenticate(request)), false);
    group.run(50);
    for (const auto& [id, engine] : group.engines) BOOST_TEST(group.requests_executed[id] == number);
    group.engines.erase(leader);
  }
  for (const auto& [id, inbox] : group.inboxes) BOOST_TEST(quorums.has(id));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::any_ids_test
