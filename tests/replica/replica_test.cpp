// What a replica filters out before its engine sees it.
#include <boost/test/unit_test.hpp>

#include "crypto/batch.hpp"
#include "crypto/hash/merkle.hpp"
#include "lab/sim/cluster/cluster.hpp"
#include "pbft/messages.hpp"
#include "replica/replica.hpp"
#include "store/memory_disk.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/idle_engine.hpp"

namespace breakwater::replica_test {
namespace {

struct StubMessage final : Message {
  MessageKind kind() const override { return MessageKind::decided_slot; }
  ReplicaId sender() const override { return ReplicaId(1); }
};

// An engine that only asks the replica to serve archived slots and to apply slots.
class Server final : public testing::IdleEngine {
 public:
  Server(std::uint64_t last, std::vector<Committed> decided) {
    ready_.serve.push_back({ReplicaId(2), SequenceNumber(1), SequenceNumber(last), kMaxWindowBytes});
    ready_.execute = std::move(decided);
  }
  using IdleEngine::admit;
  std::optional<RejectReason> admit(const RequestHead&) const override { return refusal; }
  Ready finish_round() override { return std::exchange(ready_, {}); }

  std::optional<RejectReason> refusal;  // applies to every request

 private:
  Ready ready_;
};

struct ServerFactory final : EngineFactory {
  std::expected<std::unique_ptr<Engine>, std::string> create(const Recovered& recovered) override {
    auto server = std::make_unique<Server>(recovered.delivered.value, decided);
    server->refusal = refusal;
    return server;
  }
  std::optional<Committed> read_archived(ByteView) const override { return std::nullopt; }
  MessagePtr slot_message(ByteView) const override { return std::make_shared<StubMessage>(); }
  std::optional<RejectReason> refusal;
  std::vector<Committed> decided;
};

// An engine that executes one slot, and then fetches and installs the same state as checkpoint 8. The replica has all
// parts of that state, so the fetch completes at once.
class Installer final : public testing::IdleEngine {
 public:
  Installer() { ready_.execute = {{SequenceNumber(1), ViewNumber(0), nullptr, true}}; }
  void executed(const Committed&, const Execution& execution) override {
    root_ = *execution.state;
    ready_.persist = {{Table::journal, to_bytes("vote"), Bytes{1}}};  // this transaction saves the checkpoint
    ready_.fetch = Fetch{SequenceNumber(8), root_};
  }
  void fetched(SequenceNumber sequence, bool) override { ready_.install = Install{{sequence, {}, root_}, {}}; }
  Ready finish_round() override { return std::exchange(ready_, {}); }

 private:
  Ready ready_;
  Digest root_;
};

struct CountingSender final : MessageSender {
  void send(std::optional<ReplicaId>, const MessagePtr&) override { ++sent; }
  void reply(const Reply&) override { ++replied; }
  bool reaches(ClientId client, RequestNumber, std::size_t) const override { return client != unreachable; }
  std::size_t sent = 0, replied = 0;
  ClientId unreachable{99};
};

BOOST_AUTO_TEST_SUITE(replica)

// Every batch contains validly signed old requests. A liar that relays them must not fill the primary's queue, or get
// them ordered again.
BOOST_AUTO_TEST_CASE(a_relay_of_what_has_executed_goes_no_further) {
  sim::Cluster cluster({});
  const std::size_t opened = cluster.clients().submit(0, booking::Open{"V", "C", 3, {}});
  BOOST_REQUIRE(cluster.run_until([&] { return cluster.all_answered(); }, 10'000));
  cluster.run_for(1000);
  const SequenceNumber before = cluster.host(0).status().executed;
  for (int i = 0; i < 5; ++i) {
    cluster.network().inject(
        ReplicaId(3), ReplicaId(0),
        std::make_shared<pbft::RelayedRequest>(ReplicaId(3), cluster.clients().submission(opened).request));
  }
  cluster.run_for(1000);
  BOOST_TEST(cluster.host(0).rejected(RejectReason::already_executed) == 5u);
  BOOST_TEST(cluster.host(0).status().executed.value == before.value);
}

// A paused replica sends only its status, because it cannot write its promises to disk.
BOOST_AUTO_TEST_CASE(a_replica_on_a_full_disk_is_paused_until_there_is_space) {
  sim::Cluster cluster({});
  cluster.clients().submit(0, booking::Open{"V", "C", 30, {}});
  BOOST_REQUIRE(cluster.run_until([&] { return cluster.all_answered(); }, 10'000));
  cluster.run_for(1000);
  cluster.host(3).condition().is_disk_full = true;
  for (std::uint32_t desk = 1; desk <= 8; ++desk)
    cluster.clients().submit(desk, booking::Reserve{{{"V"}, std::nullopt, "C"}, std::to_string(desk)});
  BOOST_REQUIRE(cluster.run_until([&] { return cluster.host(3).replica().is_paused(); }, 10'000));
  const std::uint64_t said = cluster.host(3).condition().sends, answered = cluster.host(3).replica().counters().replies;
  const SequenceNumber stood_at = cluster.host(3).replica().executed();
  BOOST_REQUIRE(cluster.run_until([&] { return cluster.all_answered(); }, 60'000));
  const std::uint64_t tries = cluster.host(3).condition().commits;
  cluster.run_for(5'000);
  BOOST_TEST(cluster.host(3).condition().commits ==
             tries);  // the waiting transaction, however large, costs nothing meanwhile
  const EngineStatus status = cluster.host(3).status();
  BOOST_TEST(status.role == ReplicaRole::paused);
  BOOST_TEST(status.waiting_for == "disk space: replica 3: an injected full disk");
  BOOST_TEST(cluster.host(3).condition().sends == said);
  BOOST_TEST(cluster.host(3).replica().counters().replies == answered);
  BOOST_TEST(cluster.host(3).replica().executed().value == stood_at.value);
  BOOST_TEST(cluster.host(3).rejected(RejectReason::full_disk) > 0u);
  BOOST_TEST(cluster.host(0).status().executed.value > stood_at.value);  // the others went on

  cluster.host(3).condition().is_disk_full = false;
  BOOST_TEST(cluster.run_until(
      [&] { return cluster.host(3).replica().executed() == cluster.host(0).replica().executed(); }, 60'000));
  BOOST_TEST(!cluster.host(3).replica().is_paused());
  BOOST_TEST(cluster.host(3).status().role == ReplicaRole::backup);
  BOOST_TEST(cluster.host(3).replica().state_digest() == cluster.host(0).replica().state_digest());
  BOOST_TEST(cluster.violation() == "");
}

// A running replica finds new damage when it reads the slot. It does not serve the slot, and it stops.
BOOST_AUTO_TEST_CASE(a_slot_damaged_at_work_is_never_served_and_stops_the_replica) {
  constexpr std::uint64_t kSlots = 3;
  MemoryDisk disk;
  Store store = Store::open(disk, {Digest{{1}}, ReplicaId(1)}).value();
  BOOST_REQUIRE(store.claim().has_value());
  const Digest root = StateTree().root();
  std::vector<Record> records{
      {Table::meta, to_bytes("checkpoint"), Writer().u64(kSlots).take()},
      {Table::roots, sequence_key(SequenceNumber(kSlots)), Bytes(root.bytes.begin(), root.bytes.end())}};
  for (std::uint64_t n = 1; n <= kSlots; ++n) {
    records.push_back({Table::archive, sequence_key(SequenceNumber(n)), to_bytes("slot")});
  }
  BOOST_REQUIRE(store.commit(records).has_value());
  const Roster roster(Digest{{1}});
  booking::BookingMachine machine;
  ServerFactory factory;
  for (const bool damaged : {false, true}) {
    CountingSender message_sender;
    const auto replica = Replica::recover({ReplicaId(1), store, machine, nullptr, roster, message_sender, factory, {}});
    BOOST_REQUIRE(replica.has_value(), (replica ? "" : replica.error().message));
    if (damaged) BOOST_REQUIRE(disk.damage(Table::archive, sequence_key(SequenceNumber(2)), 17, 1));
    const auto done = (*replica)->run();
    BOOST_TEST(done.has_value() == !damaged);
    BOOST_TEST(message_sender.sent == (damaged ? 1u : kSlots));
    if (!done) BOOST_TEST(done.error().message.find("archive/0000000000000002 is damaged") != std::string::npos);
  }
}

// The gate comes before the signature check. So a flooding client costs at most one window of checks.
BOOST_AUTO_TEST_CASE(the_gate_refuses_what_would_be_checked_for_nothing) {
  MemoryDisk disk;
  Store store = Store::open(disk, {Digest{{1}}, ReplicaId(1)}).value();
  Roster roster(Digest{{1}});
  roster.add_client(ClientId(7), {});
  booking::BookingMachine machine;
  CountingSender message_sender;
  const Request request = make_request(ClientId(7), RequestNumber(1), encode_commands({to_bytes("x")}), {});
  using enum RejectReason;
  for (const auto& [refusal, at_the_gate] : std::vector<std::pair<std::optional<RejectReason>, bool>>{
           {std::nullopt, false}, {already_pending, true}, {client_window_full, true}, {overloaded, false}}) {
    ServerFactory factory;
    factory.refusal = refusal;
    const auto replica = Replica::recover({ReplicaId(1), store, machine, nullptr, roster, message_sender, factory, {}});
    BOOST_REQUIRE(replica.has_value());
    BOOST_TEST((*replica)->admit(request) == (at_the_gate ? refusal : std::nullopt));
  }
}

// When f+1 answers are enough, the other replicas need not build theirs.
BOOST_AUTO_TEST_CASE(an_answer_that_reaches_nobody_is_not_made) {
  MemoryDisk disk;
  Store store = Store::open(disk, {Digest{{1}}, ReplicaId(1)}).value();
  Roster roster(Digest{{1}});
  for (const std::uint32_t client : {7, 8}) roster.add_client(ClientId(client), {});
  booking::BookingMachine machine;
  CountingSender message_sender;
  message_sender.unreachable = ClientId(8);
  std::vector<RequestPtr> requests;
  for (const std::uint32_t client : {7, 8}) {
    requests.push_back(std::make_shared<const Request>(
        make_request(ClientId(client), RequestNumber(1), encode_commands({to_bytes("x")}), {})));
  }
  ServerFactory factory;
  factory.decided = {{SequenceNumber(1), ViewNumber(0), make_batch(AgreedTime(1), requests), false}};
  const auto replica = Replica::recover({ReplicaId(1), store, machine, nullptr, roster, message_sender, factory, {}});
  BOOST_REQUIRE(replica.has_value());
  BOOST_REQUIRE((*replica)->run().has_value());
  BOOST_TEST((*replica)->counters().replies == 2u);
  BOOST_TEST(message_sender.replied == 1u);
}

// A fetch may complete at the end of run(), just before the owner closes the replica to change its engine.
BOOST_AUTO_TEST_CASE(a_closed_replica_installs_no_state) {
  for (const bool closes : {false, true}) {
    MemoryDisk disk;
    Store store = Store::open(disk, {Digest{{1}}, ReplicaId(1)}).value();
    const Roster roster(Digest{{1}});
    booking::BookingMachine machine;
    CountingSender message_sender;
    ServerFactory factory;
    ReplicaParts parts{ReplicaId(1), store, machine, nullptr, roster, message_sender, factory, {}};
    parts.decorate = [](std::unique_ptr<Engine>) { return std::make_unique<Installer>(); };
    const std::unique_ptr<Replica> replica = Replica::recover(parts).value();
    BOOST_REQUIRE(replica->run().has_value());

    if (closes) replica->close({{Table::journal, to_bytes("closed"), Bytes{1}}});
    BOOST_REQUIRE(replica->run().has_value());

    BOOST_TEST(replica->executed().value == (closes ? 1u : 8u));
    BOOST_TEST(store.get(Table::journal, to_bytes("closed")).value().has_value() == closes);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::replica_test
