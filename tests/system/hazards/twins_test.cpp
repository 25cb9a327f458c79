// Two processes with one key, each honest by itself (hazard 18).
#include <boost/test/unit_test.hpp>

#include "pbft/factory.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/pbft_config.hpp"
#include "tests/support/signed_request.hpp"
#include "tests/system/hazards/fixture.hpp"

using namespace breakwater;
using namespace breakwater::hazards;

BOOST_AUTO_TEST_SUITE(twins)

// A second copy of replica `id`, with a store of its own. The replicas in `partners` talk to it and not to the first.
class Twin final : private MessageSender {
 public:
  Twin(Fixture& fixture, std::uint32_t id, Ids partners)
      : world_(fixture),
        id_(id),
        partners_(std::move(partners)),
        authenticator_(fixture.group().crypto(), fixture.group().roster().cluster()) {
    store_.emplace(Store::open(disk_, {fixture.group().roster().cluster(), ReplicaId(id)}).value());
    BOOST_REQUIRE(store_->claim().has_value());
    factory_.emplace(testing::simulated_config(fixture, id), fixture.host(id).signer());
    replica_ = Replica::recover({ReplicaId(id),
                                 *store_,
                                 machine_,
                                 &fixture.host(id).signer(),
                                 fixture.group().roster(),
                                 *this,
                                 *factory_,
                                 {fixture.options().checkpoint_interval}})
                   .value();
  }
  bool talks_to(ReplicaId peer) const { return partners_.contains(peer.value); }
  // Delivers to this copy a message that a partner sent to replica `id`.
  void deliver(ReplicaId from, const MessagePtr& message) {
    const auto admitted = replica_->admit(message);
    if (!admitted) return;
    replica_->step(authenticator_.authenticate(*admitted, from));
    BOOST_REQUIRE(replica_->run().has_value());
  }
  void request(const RequestPtr& request) {
    replica_->request(std::move(*authenticator_.authenticate(request)));
    BOOST_REQUIRE(replica_->run().has_value());
  }
  void tick() {
    replica_->tick(AgreedTime(sim::kEpochUs + world_.now_ms() * 1000));
    BOOST_REQUIRE(replica_->run().has_value());
  }

 private:
  void send(std::optional<ReplicaId> to, const MessagePtr& message) override {
    for (const std::uint32_t partner : partners_) {
      if (!to || to->value == partner) world_.send_as(id_, partner, message);
    }
  }
  void reply(const Reply&) override {}

  Fixture& world_;
  std::uint32_t id_;
  Ids partners_;
  SignatureAuthenticator authenticator_;
  MemoryDisk disk_;
  std::optional<Store> store_;
  booking::BookingMachine machine_;
  std::optional<pbft::PbftFactory> factory_;
  std::unique_ptr<Replica> replica_;
};

// The first copy of the primary leads replica 1, and the second leads replicas 2 and 3. Each gets a different booking.
static void lead_two_ways(Fixture& fixture) {
  fixture.run_for(20);  // until every clock ticks
  Twin twin(fixture, 0, {2, 3});
  std::vector<std::pair<ReplicaId, MessagePtr>> received;
  fixture.rule([&](ReplicaId from, ReplicaId to, const Message& message) {
    const bool twin_side = twin.talks_to(from) || twin.talks_to(to);
    if (to == ReplicaId(0) && twin.talks_to(from)) received.emplace_back(from, fixture.copy_of(message));
    const bool first_side = from.value <= 1 && to.value <= 1;
    return first_side || (twin_side && from.value >= 2 && to.value >= 2);
  });
  twin.tick();
  twin.request(testing::wait_until_signed(fixture, fixture.clients().submit(0, booking::Open{"V", "A", 1, {}})));
  fixture.run_for(fixture.options().max_delay_ms);  // so that the first copy, too, opens the voyage first
  fixture.clients().send_request(fixture.reserve_request(1, 1, 101), ReplicaId(0));
  twin.request(fixture.reserve_request(2, 1, 102));
  for (int round = 0; round < 60; ++round) {
    fixture.run_for(10);
    for (const auto& [from, message] : std::exchange(received, {})) {
      if (message != nullptr) twin.deliver(from, message);
    }
    twin.tick();
  }
  fixture.rule(nullptr);
}

BOOST_AUTO_TEST_CASE(hazard_18_twins) {
  const Ids twin{0};
  Ids accused;  // some hear of the other proposal only when the slot is decided
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    sim::ClusterOptions options = group_of(4, {{0, kScripted}});
    options.seed = seed;
    Fixture fixture(options);
    lead_two_ways(fixture);
    BOOST_TEST(fixture.violation() == "");
    BOOST_TEST(fixture.double_sale() == "");
    BOOST_TEST(fixture.heals_and_converges());
    BOOST_TEST(fixture.double_sale() == "");
    BOOST_TEST(fixture.convicted_by_transcript() == twin);
    accused.merge(fixture.accused());
  }
  BOOST_TEST(accused == twin);
}

BOOST_AUTO_TEST_CASE(hazard_18_bites_when_a_quorum_is_one_vote_too_small) {
  Fixture fixture(group_of(4, {{0, kScripted}}, 2));
  lead_two_ways(fixture);
  BOOST_TEST(fixture.violation().find("agreement violated") != std::string::npos);
  BOOST_TEST(fixture.double_sale().find("sold 2 times") != std::string::npos);
}

BOOST_AUTO_TEST_SUITE_END()
