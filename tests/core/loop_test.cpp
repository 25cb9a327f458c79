// The loop that performs an engine's effects: persist before send, and what waits while the disk is full.
#include "core/engine/loop.hpp"

#include <boost/test/unit_test.hpp>
#include <deque>

#include <fmt/format.h>
#include "tests/support/assertions.hpp"
#include "tests/support/idle_engine.hpp"

namespace breakwater::loop_test {
namespace {

class Note final : public Message {
 public:
  explicit Note(std::string_view name) : text(name) {}
  MessageKind kind() const override { return MessageKind::status; }
  ReplicaId sender() const override { return ReplicaId(0); }
  std::string_view text;
};

Outbound note(std::string_view name, std::optional<PersistToken> after = std::nullopt) {
  return {std::nullopt, std::make_shared<const Note>(name), after};
}

// Hands out what the test prepared, and writes down what it is told.
class ScriptedEngine final : public testing::IdleEngine {
 public:
  std::deque<Ready> script;
  std::string recorded;

  Ready finish_round() override {
    if (script.empty()) return {};
    Ready next = std::move(script.front());
    script.pop_front();
    return next;
  }
  void persisted(const Persisted& done) override { recorded += fmt::format("persisted {}; ", done.token.value); }
  void executed(const Committed& slot, const Execution&) override {
    recorded += fmt::format("executed {}; ", slot.sequence.value);
  }
  void installed(bool done) override { recorded += done ? "installed; " : "not installed; "; }
};

// What reached the handler, in order.
class RecordingHandler final : public EffectHandler {
 public:
  std::string done;
  std::optional<PersistError> obstacle, install_obstacle;

  std::expected<SequenceNumber, PersistError> persist(std::span<const Record> records) override {
    if (obstacle) return std::unexpected(*obstacle);
    done += fmt::format("persist {}; ", records.size());
    return {};
  }
  void send(const Outbound& outbound) override {
    done += fmt::format("send {}; ", static_cast<const Note&>(*outbound.message).text);
  }
  Execution execute(const Committed& slot) override {
    done += fmt::format("execute {}; ", slot.sequence.value);
    return {};
  }
  void serve(const ArchiveRead&) override { done += "serve; "; }
  void answer(const RequestPtr&) override { done += "answer; "; }
  SnapshotPtr load_snapshot() override { return nullptr; }
  void fetch(const Fetch&) override { done += "fetch; "; }
  std::expected<bool, PersistError> install(const Install&) override {
    if (install_obstacle) return std::unexpected(*install_obstacle);
    done += "install; ";
    return true;
  }
  void found(const EvidenceFound&) override { done += "found; "; }
  void rejected(const Rejected&) override { done += "rejected; "; }
  void verify(const MessagePtr&) override { done += "verify; "; }
};

// One effect of each kind. "vote" waits for the transaction, and "question" does not.
Ready everything(std::uint64_t token = 7) {
  Ready ready;
  ready.token = PersistToken(token);
  ready.persist = {{Table::journal, to_bytes("k"), to_bytes("v")}};
  ready.send = {note("vote", PersistToken(token)), note("question")};
  ready.execute = {{SequenceNumber(1), ViewNumber(0), nullptr, false}};
  ready.serve = {{ReplicaId(1), SequenceNumber(1), SequenceNumber(1), 1}};
  ready.answer = {nullptr};
  ready.fetch = Fetch{};
  ready.install = Install{};
  ready.rejected = {{RejectReason::malformed}};
  return ready;
}

struct Fixture {
  ScriptedEngine engine;
  RecordingHandler handler;
  EffectLoop loop;
  std::string run() {
    handler.done.clear();
    engine.recorded.clear();
    const auto done = loop.run(engine, handler);
    return done ? "done" : done.error() == PersistError::no_space ? "no space" : "failed";
  }
};

BOOST_FIXTURE_TEST_SUITE(loop, Fixture)

BOOST_AUTO_TEST_CASE(what_promises_leaves_when_its_transaction_is_durable) {
  engine.script = {everything()};
  BOOST_TEST(run() == "done");
  BOOST_TEST(handler.done ==
             "rejected; serve; send question; persist 1; send vote; execute 1; install; fetch; answer; ");
  BOOST_TEST(engine.recorded == "persisted 7; executed 1; installed; ");
}

BOOST_AUTO_TEST_CASE(without_space_everything_that_depends_on_the_transaction_waits_for_it) {
  engine.script = {everything(7), everything(8)};
  handler.obstacle = PersistError::no_space;
  BOOST_TEST(run() == "no space");
  BOOST_TEST(handler.done == "rejected; serve; send question; ");
  BOOST_TEST(engine.recorded == "");
  for (int i = 0; i < 3; ++i) {
    BOOST_TEST(run() == "no space");
    BOOST_TEST(handler.done == "");  // nothing is sent twice
  }
  BOOST_TEST(engine.script.size() == 1u);  // nothing new is started
  handler.obstacle.reset();
  BOOST_TEST(run() == "done");
  BOOST_TEST(handler.done ==
             "persist 1; send vote; execute 1; install; fetch; answer; "
             "rejected; serve; send question; persist 1; send vote; execute 1; install; fetch; answer; ");
  BOOST_TEST(engine.recorded == "persisted 7; executed 1; installed; persisted 8; executed 1; installed; ");
}

BOOST_AUTO_TEST_CASE(without_space_for_a_snapshot_the_slots_before_it_are_not_executed_again) {
  engine.script = {everything()};
  handler.install_obstacle = PersistError::no_space;
  BOOST_TEST(run() == "no space");
  BOOST_TEST(handler.done == "rejected; serve; send question; persist 1; send vote; execute 1; ");
  BOOST_TEST(run() == "no space");
  BOOST_TEST(handler.done == "");
  handler.install_obstacle.reset();
  BOOST_TEST(run() == "done");
  BOOST_TEST(handler.done == "install; fetch; answer; ");
  BOOST_TEST(engine.recorded == "installed; ");
}

BOOST_AUTO_TEST_CASE(after_a_failure_nothing_that_depended_on_it_has_happened) {
  engine.script = {everything()};
  handler.obstacle = PersistError::failed;
  BOOST_TEST(run() == "failed");
  BOOST_TEST(handler.done == "rejected; serve; send question; ");
  BOOST_TEST(engine.recorded == "");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::loop_test
