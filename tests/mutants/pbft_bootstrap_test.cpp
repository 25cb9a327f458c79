// How a PBFT group begins. Members with empty stores ask each other whether there is a history. Any member may die at
// any moment, and f members come late. A request creates a history as soon as one member works. Nobody lost a store, so
// the remaining members must form a quorum.
#include <boost/test/unit_test.hpp>
#include <deque>

#include "app/node/startup/bootstrap.hpp"
#include "core/random.hpp"
#include "pbft/messages.hpp"
#include "store/memory_disk.hpp"

namespace breakwater::testing::pbft_bootstrap_test {
namespace {

constexpr std::uint32_t kMembers = 4, kFaulty = 1;

class NewGroup {
 public:
  explicit NewGroup(std::uint64_t seed) : random_(seed) {
    cluster_.engine = "pbft";
    for (std::uint32_t id = 0; id < kMembers; ++id) cluster_.replicas[ReplicaId(id)] = {};
    roster_ = std::make_unique<Roster>(cluster_.roster());
    for (std::uint32_t id = 0; id < kMembers; ++id) members_.push_back(std::make_unique<Member>(*this, id));
  }

  void start(std::uint32_t id) {
    Member& member = *members_[id];
    if (member.runs || member.is_refused) return;
    member.runs = true;
    member.store.emplace(Store::open(member.disk, {cluster_.cluster, ReplicaId(id)}).value());
    const StartPhase start = start_phase_of(*member.store).value();
    if (start == StartPhase::begun) return;
    member.bootstrap.emplace(
        Bootstrap::Parts{ReplicaId(id), cluster_.quorums(), cluster_.protocol, *member.store, *member.adapter, member},
        start == StartPhase::joined);
  }
  void die(std::uint32_t id) {
    members_[id]->runs = false;
    members_[id]->bootstrap.reset();
  }
  void tick(std::uint32_t id) {
    Member& member = *members_[id];
    if (!member.runs) return;
    if (!member.bootstrap) return member.send(std::nullopt, working_status(id));
    if (member.bootstrap->tick().value()) member.bootstrap.reset();
    else if (member.bootstrap->why_refused()) member.is_refused = true, die(id);
  }
  // Delivers some of the messages in flight.
  void deliver(std::uint32_t percent) {
    for (std::size_t waiting = links_.size(); waiting > 0; --waiting) {
      const auto [from, to, message] = std::move(links_.front());
      links_.pop_front();
      Member& member = *members_[to];
      if (random_.percent(percent) && member.runs && member.bootstrap) member.bootstrap->heard(*message);
    }
  }
  // A client asks everybody.
  void ask() {
    for (const auto& member : members_) member->has_history |= is_working(*member);
  }
  std::size_t active_operator() const {
    return static_cast<std::size_t>(std::ranges::count_if(members_, [](const auto& m) { return is_working(*m); }));
  }
  Random& random() { return random_; }

 private:
  struct Member final : MessageSender {
    Member(NewGroup& g, std::uint32_t i)
        : group(g),
          id(i),
          adapter(make_engine_adapter(g.cluster_, g.cluster_.chain().latest(), ReplicaId(i), Seed{{1}}, *g.roster_)) {}
    void send(std::optional<ReplicaId>, const MessagePtr& message) override {
      for (std::uint32_t to = 0; to < kMembers; ++to) {
        if (to != id) group.links_.push_back({id, to, message});
      }
    }
    void reply(const Reply&) override {}

    NewGroup& group;
    const std::uint32_t id;
    std::unique_ptr<EngineAdapter> adapter;
    MemoryDisk disk;
    std::optional<Store> store;
    std::optional<Bootstrap> bootstrap;
    bool runs = false, is_refused = false;
    bool has_history = false;  // durable, as a proposal is
  };
  struct Sent {
    std::uint32_t from, to;
    MessagePtr message;
  };

  static bool is_working(const Member& member) { return member.runs && !member.bootstrap; }
  MessagePtr working_status(std::uint32_t id) const {
    auto status = std::make_shared<pbft::Status>(ReplicaId(id));
    if (members_[id]->has_history) status->slots = {{SequenceNumber(1), pbft::Status::kHasPrePrepare}};
    return status;
  }

  Random random_;
  ClusterConfig cluster_;
  std::unique_ptr<Roster> roster_;
  std::deque<Sent> links_;
  std::vector<std::unique_ptr<Member>> members_;
};

}  // namespace

BOOST_AUTO_TEST_SUITE(directed)

BOOST_AUTO_TEST_CASE(begins_among_strangers) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    NewGroup group(seed);
    Random& random = group.random();
    const std::uint64_t often_down = random.below(kMembers - kFaulty);  // the others wait for 500 ticks, and begin
    for (int step = 0; step < 6000; ++step) {
      const auto id = static_cast<std::uint32_t>(random.below(kMembers - kFaulty));
      const bool is_down = id == often_down;
      if (random.below(is_down ? 30 : 3000) == 0) group.die(id);
      else if (random.below(is_down ? 300 : 30) == 0) group.start(id);
      group.tick(id);
      group.deliver(70);
      if (random.percent(1)) group.ask();
    }
    for (int step = 0; step < 2000; ++step) {
      for (std::uint32_t id = 0; id < kMembers; ++id) group.start(id), group.tick(id);
      group.deliver(100);
    }
    if (group.active_operator() < kMembers - kFaulty) {
      BOOST_ERROR("violated: joining: only " << group.active_operator() << " are left in world " << seed);
      return;
    }
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::testing::pbft_bootstrap_test
