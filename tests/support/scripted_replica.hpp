// A real replica with an in-memory disk and an engine that the test scripts, and donors of state for that replica.
#pragma once

#include <boost/test/unit_test.hpp>
#include <deque>

#include "booking/booking_machine.hpp"
#include "breakwater/booking.hpp"
#include "crypto/authenticator.hpp"
#include "crypto/batch.hpp"
#include "replica/replica.hpp"
#include "store/content_check.hpp"
#include "store/memory_disk.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/idle_engine.hpp"

namespace breakwater::testing {

inline constexpr std::uint64_t kInterval = 4;  // the checkpoint interval

// Hands out what the test prepared, and remembers what it was told.
struct ScriptedEngine final : IdleEngine {
  Ready finish_round() override {
    if (script.empty()) return {};
    Ready next = std::move(script.front());
    script.pop_front();
    return next;
  }
  void fetched(SequenceNumber, bool whole) override { has_fetched = whole; }
  void installed(bool done) override { has_installed = done; }
  std::deque<Ready> script;
  bool has_fetched = false;
  std::optional<bool> has_installed;
};

struct ScriptedFactory final : EngineFactory {
  std::expected<std::unique_ptr<Engine>, std::string> create(const Recovered&) override {
    auto made = std::make_unique<ScriptedEngine>();
    engine = made.get();
    return made;
  }
  std::optional<Committed> read_archived(ByteView) const override { return std::nullopt; }
  MessagePtr slot_message(ByteView) const override { return nullptr; }
  ScriptedEngine* engine = nullptr;
};

struct Mailbox final : MessageSender {
  void send(std::optional<ReplicaId> to, const MessagePtr& message) override {
    if (to) sent.emplace_back(*to, message);
  }
  void reply(const Reply&) override {}
  std::vector<std::pair<ReplicaId, MessagePtr>> sent;
};

inline Roster group_of_two() {
  Roster roster(Digest{{1}});
  for (const std::uint32_t id : {0, 1}) roster.add_replica(ReplicaId(id), {});
  roster.add_client(ClientId(7), {{}, ClientRole::operator_role});
  return roster;
}

// Slot n opens voyage n, but slot 6 makes a booking and 7 cancels it. Its tombstone expires in slot 12, so checkpoint 8
// has a leaf that earlier and later ones lack.
inline Committed slot(std::uint64_t n) {
  booking::Command chosen = booking::Open{"V" + std::to_string(n), "A", 1, {}};
  if (n == 6) chosen = booking::Reserve{{{"V5"}, std::nullopt, "A"}, "77", {}};
  if (n == 7) chosen = booking::Cancel{"77", {}, true};
  const AgreedTime time(n + (n < 12 ? 0 : kIdempotencyWindow.default_value * 1'000'000));
  const Bytes command = booking::encode(chosen);
  auto request = std::make_shared<const Request>(
      make_request(ClientId(7), RequestNumber(n), encode_commands({command}), Signature{}));
  return {SequenceNumber(n), ViewNumber(0), make_batch(time, {std::move(request)}), n % kInterval == 0};
}

inline std::vector<Committed> slots(std::uint64_t first, std::uint64_t last) {
  std::vector<Committed> out;
  for (std::uint64_t n = first; n <= last; ++n) out.push_back(slot(n));
  return out;
}

inline std::vector<Record> a_vote(std::uint64_t n) {
  return {{Table::journal, Writer().u64(n).take(), to_bytes("vote")}};
}

// Effects of one kind; a test adds others.
inline Ready executing(std::uint64_t first, std::uint64_t last) {
  Ready ready;
  ready.execute = slots(first, last);
  return ready;
}
inline Ready voting(std::uint64_t n) {
  Ready ready;
  ready.persist = a_vote(n);
  return ready;
}
inline Ready fetching(const Fetch& target) {
  Ready ready;
  ready.fetch = target;
  return ready;
}
inline Ready installing(const Fetch& target) {
  Ready ready;
  ready.install = Install{{target.sequence, {}, target.root}, {}};
  return ready;
}

// One replica over a disk in memory.
class Member {
 public:
  explicit Member(std::uint32_t id) : id_(id), store_(open()) {
    BOOST_REQUIRE(store_.claim().has_value());
    auto replica = recover(store_, machine_, factory_);
    BOOST_REQUIRE(replica.has_value(), (replica ? "" : replica.error().message));
    replica_ = std::move(*replica);
  }
  ScriptedEngine& engine() { return *factory_.engine; }
  Replica& replica() { return *replica_; }
  void perform(Ready ready) {
    engine().script.push_back(std::move(ready));
    run();
  }
  void run() {
    const auto done = replica_->run();
    BOOST_REQUIRE(done.has_value(), (done ? "" : done.error().message));
    starts_again();
  }
  // The state that a new process would recover from the disk now.
  Digest starts_again() {
    BOOST_TEST(check_content(disk_).value().sound());
    Store store = open();
    booking::BookingMachine machine;
    ScriptedFactory factory;
    const auto replica = recover(store, machine, factory);
    if (replica) return (*replica)->state_digest();
    BOOST_ERROR("violated: recovery: " << replica.error().message);
    return {};
  }
  void hear(std::uint32_t from, const MessagePtr& message) {
    const auto admitted = replica_->admit(message);
    if (admitted) replica_->step(ChannelAuthenticator().authenticate(*admitted, ReplicaId(from)));
  }
  std::vector<std::pair<ReplicaId, MessagePtr>> take_sent() { return std::exchange(mailbox_.sent, {}); }

 private:
  Store open() { return Store::open(disk_, {Digest{{1}}, ReplicaId(id_)}).value(); }
  std::expected<std::unique_ptr<Replica>, StoreError> recover(Store& store, booking::BookingMachine& machine,
                                                              ScriptedFactory& factory) {
    return Replica::recover({ReplicaId(id_), store, machine, nullptr, roster_, mailbox_, factory});
  }

  std::uint32_t id_;
  Roster roster_ = group_of_two();
  MemoryDisk disk_;
  Store store_;
  booking::BookingMachine machine_;
  Mailbox mailbox_;
  ScriptedFactory factory_;
  std::unique_ptr<Replica> replica_;
};

// Runs the transfer until the follower's engine is told that the state is complete.
inline void fetch(Member& donor, Member& follower) {
  for (int rounds = 0; rounds < 200 && !follower.engine().has_fetched; ++rounds) {
    follower.replica().tick(AgreedTime(0));  // it asks at most once in a tick
    donor.replica().tick(AgreedTime(0));     // it serves a limited amount in a tick
    for (const auto& [to, message] : follower.take_sent()) donor.hear(1, message);
    donor.run();
    for (const auto& [to, message] : donor.take_sent()) follower.hear(0, message);
    follower.run();
  }
  BOOST_REQUIRE(std::exchange(follower.engine().has_fetched, false));
}

}  // namespace breakwater::testing
