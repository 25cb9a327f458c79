// Calls execute once, whatever request carries them.
#include "replica/call_table.hpp"

#include <boost/test/unit_test.hpp>

#include "audit/models/calls.hpp"
#include "core/random.hpp"
#include "crypto/batch.hpp"
#include "replica/application.hpp"
#include "replica/leaf_keys.hpp"
#include "store/layout.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::call_table_test {
namespace {

constexpr std::uint64_t kSecond = 1'000'000, kWindow = 60, kTableBytes = 1 << 20;
constexpr ClientId kOne(1), kTwo(2), kReader(3);

// A command is a letter and a number. The result counts the commands that ran. "w7" costs 7 units of work, and "r7"
// has a result of 7 bytes. "f" finishes earlier work, and "c" continues it.
struct Counter final : StateMachine {
  static std::uint64_t number_in(ByteView command) {
    return std::strtoull(std::string(as_text(command.subspan(1))).c_str(), nullptr, 10);
  }
  Applied apply(ByteView command, const CommandContext& context) override {
    const std::uint64_t work = extra_work(command, context);
    if (work > context.extra_work_left) return {to_bytes("too much"), 0, true};
    ++count;
    return {command[0] == 'r' ? Bytes(number_in(command), 'r') : to_bytes(std::to_string(count)), work};
  }
  std::uint64_t extra_work(ByteView command, const CommandContext&) const override {
    return command[0] == 'w' ? number_in(command) : 0;
  }
  FollowUp follow_up(ByteView command, const CommandContext&) const override {
    return command[0] == 'f' ? FollowUp::finishes : command[0] == 'c' ? FollowUp::continues : FollowUp::none;
  }
  bool only_reads(ByteView) const override { return false; }
  Applied read(ByteView, const CommandContext&) const override { return {}; }
  std::vector<Bytes> take_changed() override { return {}; }
  std::optional<Bytes> leaf(ByteView) const override { return std::nullopt; }
  bool load_leaf(ByteView, ByteView) override { return false; }
  void clear() override {}
  int count = 0;
};

using Commands = std::vector<Bytes>;

Commands call(const std::string& key, const std::string& command = "x", AgreedTime deadline = {}) {
  return {encode(CallHeader{1, deadline, key}), to_bytes(command)};
}
Commands operator+(Commands a, const Commands& b) {
  a.insert(a.end(), b.begin(), b.end());
  return a;
}

struct Group {
  Group() {
    for (const ClientId id : {kOne, kTwo, kReader})
      roster.add_client(id, {PublicKey{}, id == kReader ? ClientRole::reader : ClientRole::writer});
    execution.service.set(kIdempotencyWindow, kWindow).set(kIdempotencyTableBytes, kTableBytes);
    application.emplace(machine, roster, execution);
  }
  // "STATUS:RESULT " for each command, with at most 8 bytes of the result.
  std::string send(const Commands& commands, ClientId client = kOne) {
    ++slot;
    const auto request =
        std::make_shared<const Request>(make_request(client, RequestNumber(slot), encode_commands(commands), {}));
    const auto answer =
        application->apply({SequenceNumber(slot), ViewNumber(0), make_batch(now, {request}), false}).at(0);
    last = answer.results;
    commands_run += answer.commands;
    if (auditor) {
      auditor->at_slot(SequenceNumber(slot), now, execution.service, execution.version);
      for (const auto& violation : auditor->note(answer, ClientRole::writer))
        BOOST_FAIL("slot " << slot << ": " << violation.what);
    }
    std::string text;
    for (const CommandOutcome& one : outcomes_of(*decode_commands(request->body), last.list()))
      text += std::string(name_of(one.status)) + ":" + std::string(as_text(one.result).substr(0, 8)) + " ";
    return text;
  }
  // Goes on from a checkpoint, whose leaves come in the order of their buckets. The root must stay.
  void restart() {
    const Digest root = application->root();
    for (const Record& record : application->take_unsaved()) {
      if (!record.value) leaves.erase(record.key);
      else leaves[record.key] = to_bytes(as_text(*unseal_value(record.table, record.key, *record.value)));
    }
    application.emplace(machine, roster, execution);
    for (const auto& [key, value] : leaves) BOOST_REQUIRE(application->load(leaf_key(key), value));
    BOOST_REQUIRE(application->root() == root);
  }
  void set_window(std::uint64_t seconds) {
    execution.service.set(kIdempotencyWindow, seconds);
    restart();
  }
  AgreedTime in(std::uint64_t seconds) const { return now.plus(seconds * kSecond); }
  // Returns how many calls the table takes.
  int fill(ClientId client, const std::string& prefix, const std::string& command = "r2000") {
    int calls = 0;
    while (send(call(prefix + std::to_string(calls), command), client).starts_with("executed")) ++calls;
    return calls;
  }
  std::ptrdiff_t pages() const {
    return std::ranges::count_if(leaves, [](const auto& leaf) { return leaf_key(leaf.first)[0] == 'c'; });
  }

  Roster roster;
  ExecutionSettings execution;
  Counter machine;
  std::optional<Application> application;
  std::optional<audit::CallModel> auditor;  // if set, it judges each answer
  AgreedTime now{kSecond};
  std::uint64_t slot = 0, commands_run = 0;
  Results last;
  std::map<Bytes, Bytes> leaves;
};

BOOST_FIXTURE_TEST_SUITE(call_table, Group)

BOOST_AUTO_TEST_CASE(all_attempts_get_the_first_outcome_for_the_window) {
  BOOST_TEST(send(call("k") + call("k") + call("") + call("")) == "executed:1 repeated:1 executed:2 executed:3 ");
  BOOST_TEST(send(call("k", "y")) == "idempotency_key_reused: ");
  BOOST_TEST(send(call("k"), kTwo) == "executed:4 ");  // each client has its own keys
  now = now.plus(kWindow * kSecond);
  restart();
  BOOST_TEST(send(call("k")) == "repeated:1 ");
  BOOST_TEST(decode_call_result(last.views()[0])->slot == SequenceNumber(1));
  BOOST_TEST(last.views()[1].empty());
  now = now.next();
  BOOST_TEST(send(call("k")) == "executed:5 ");
  restart();
  BOOST_TEST(send(call("k")) == "repeated:5 ");
}

// The page with the older record of the key expires first.
BOOST_AUTO_TEST_CASE(a_key_that_is_used_again_outlives_its_first_page) {
  send(call("k"));
  now = now.plus(kSecond);
  send(call("filler", "r20000"));
  now = now.plus((kWindow - 1) * kSecond + 1);
  BOOST_TEST(send(call("k")) == "executed:3 ");
  restart();
  now = now.plus(kSecond);
  BOOST_TEST(send(call("k")) == "repeated:3 ");
  restart();
  BOOST_TEST(pages() == 1);
}

BOOST_AUTO_TEST_CASE(nothing_executes_after_its_deadline) {
  const AgreedTime deadline = now;
  BOOST_TEST(send(call("in time", "x", deadline)) == "executed:1 ");
  now = now.next();
  BOOST_TEST(send(call("in time", "x", deadline)) == "repeated:1 ");
  BOOST_TEST(send(call("", "x", deadline) + call("late", "x", deadline)) == "deadline_passed: deadline_passed: ");
  BOOST_TEST(send(call("late")) == "deadline_passed: ");  // that refusal was the call's outcome
  BOOST_TEST(machine.count == 1);
}

BOOST_AUTO_TEST_CASE(a_key_lasts_a_window_beyond_its_deadline_and_is_then_too_old) {
  const AgreedTime deadline = in(kWindow);
  BOOST_TEST(send(call("k", "x", deadline.next()) + call("k", "x", deadline)) == "deadline_too_far: executed:1 ");
  set_window(1);
  BOOST_TEST(send(call("k", "x", deadline)) == "repeated:1 ");
  now = in(2 * kWindow);
  BOOST_TEST(send(call("k", "x", deadline)) == "repeated:1 ");
  now = now.next();
  BOOST_TEST(send(call("k", "x", deadline)) == "call_too_old: ");
  set_window(100 * kWindow);  // that brings no record back
  const AgreedTime later = in(2);
  send(call(""));
  restart();
  now = in(2 * kWindow);
  BOOST_TEST(send(call("k", "x", deadline) + call("new", "x", later)) == "call_too_old: deadline_passed: ");
}

BOOST_AUTO_TEST_CASE(version_6_keeps_the_key_of_a_later_deadline_or_refuses_it) {
  execution.version = 6;
  restart();
  send(call("k") + call("other"));
  now = in(kWindow - 1);
  const AgreedTime deadline = in(kWindow);
  BOOST_TEST(send(call("k", "x", deadline.next()) + call("k", "x", deadline)) == "deadline_too_far: repeated:1 ");
  fill(kOne, "a");
  BOOST_TEST(send(call("other", "x", deadline) + call("other", "x", in(1))) == "idempotency_table_full: repeated:2 ");
  now = in(2 * kWindow);
  restart();
  BOOST_TEST(send(call("k", "x", deadline)) == "repeated:1 ");
}

BOOST_AUTO_TEST_CASE(no_deadline_of_a_call_that_ran_gets_deadline_passed) {
  const AgreedTime first = in(kWindow), second = in(2 * kWindow - 1);
  BOOST_TEST(send(call("k", "x", first) + call("k", "x", second) + call("j", "x", first)) ==
             "executed:1 repeated:1 executed:2 ");
  now = in(2 * kWindow + 1);
  BOOST_TEST(send(call("k", "x", second)) == "repeated:1 ");
  BOOST_TEST(send(call("j", "x", second) + call("j", "x", first)) == "deadline_passed: call_too_old: ");
}

BOOST_AUTO_TEST_CASE(a_repeat_renews_its_record_in_a_full_table_and_in_the_reserve) {
  auditor.emplace();
  const Commands first = call("k") + call("next");
  send(first);
  fill(kOne, "a");
  send(call("follow-up", "f"));
  const Commands repeats = call("k", "x", in(kWindow)) + call("follow-up", "f", in(5 * kWindow));
  const std::string outcomes = send(repeats);
  BOOST_TEST(outcomes == "repeated:1 repeated:" + std::to_string(machine.count) + " ");
  BOOST_TEST(send(first) == "repeated:1 repeated:2 ");

  restart();
  now = in(2 * kWindow);
  BOOST_TEST(send(repeats) == outcomes);
  set_window(100 * kWindow);
  now = in(5 * kWindow);
  BOOST_TEST(send(repeats) == "call_too_old: call_too_old: ");
}

BOOST_AUTO_TEST_CASE(a_deadline_that_was_too_far_stays_refused_and_takes_no_room) {
  auditor.emplace();
  const AgreedTime far = in(9 * kWindow);
  for (int i = 0; i < 5000; ++i) BOOST_REQUIRE(send(call(std::to_string(i), "x", far)) == "deadline_too_far: ");
  restart();
  now = far;
  BOOST_TEST(send(call("0", "x", far) + call("1", "x", in(1))) == "deadline_too_far: executed:1 ");
  now = now.next();
  BOOST_TEST(send(call("0", "x", far)) == "deadline_passed: ");
}

// The table is often full. Only one of the two replicas restarts between the changes of the window.
BOOST_AUTO_TEST_CASE(no_attempt_of_a_call_that_ran_is_later_told_that_it_did_not) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    BOOST_TEST_INFO_SCOPE("seed " << seed);
    Random random(seed);
    Group one, other;
    one.auditor.emplace();
    one.now = AgreedTime(1000 * kSecond);
    std::vector<Commands> answered;
    for (std::uint64_t step = 0; step < 1500; ++step) {
      if (step % 150 == 0) {
        const std::uint64_t window = 5 << random.below(6), bytes = 65536 << random.below(2);
        for (Group* group : {&one, &other}) {
          group->execution.service.set(kIdempotencyTableBytes, bytes);
          group->set_window(window);
        }
      }
      if (random.below(100) == 0) other.restart();
      other.now = one.now = one.now.plus(random.below(kSecond));

      const std::uint64_t key = step / 4 + random.below(30);
      const AgreedTime deadline(one.in(random.below(20 << random.below(4))).value - 5 * kSecond);
      const bool is_copy = !answered.empty() && random.below(3) == 0;
      const Commands attempt = is_copy ? answered[random.below(answered.size())]
                                       : call(std::to_string(key), key % 4 == 0 ? "f" : "r3000", deadline);
      const std::string answer = one.send(attempt);
      BOOST_REQUIRE(other.send(attempt) == answer);
      if (is_copy) BOOST_REQUIRE(answer.starts_with("repeated") || answer.starts_with("call_too_old"), answer);
      else if (answer.starts_with("executed") || answer.starts_with("repeated")) answered.push_back(attempt);
    }
    BOOST_TEST(to_hex(one.application->root().view()) == to_hex(other.application->root().view()));
  }
}

BOOST_AUTO_TEST_CASE(what_an_older_version_forgot_is_too_old) {
  execution.version = kOldestProtocolVersion;
  restart();
  const AgreedTime deadline = in(kWindow);
  BOOST_TEST(send(call("k", "x", deadline) + call("far", "x", in(9 * kWindow))) == "executed:1 executed:2 ");
  execution.version = kLatestProtocolVersion;
  restart();
  now = deadline.next();
  BOOST_TEST(send(call("k", "x", deadline)) == "call_too_old: ");
}

BOOST_AUTO_TEST_CASE(a_long_record_keeps_no_other_from_expiring) {
  set_window(86400);
  send(call("long"));
  set_window(1);
  const int calls = fill(kOne, "a");
  BOOST_TEST(application->call_table_usage(now) == 1);
  BOOST_TEST(application->call_table_usage(in(2)) < 1);  // also without another slot
  now = in(2);
  BOOST_TEST(send(call("long")) == "repeated:1 ");
  BOOST_TEST(application->call_table_usage(now) < 1);
  BOOST_TEST(fill(kOne, "b") == calls);
}

BOOST_AUTO_TEST_CASE(a_full_table_has_a_reserve_for_follow_ups) {
  execution.service.set(kIdempotencyTableBytes, 65536);
  restart();
  const int begun = fill(kOne, "a", "x");
  BOOST_TEST(send(call("late", "f", AgreedTime(1))) == "idempotency_table_full: ");
  BOOST_TEST(
      send({encode(CallHeader{2, {}, "mixed"}), to_bytes("f"), to_bytes("x")}).starts_with("idempotency_table_full"));
  for (const char* follow_up : {"c", "f"}) BOOST_TEST(std::abs(fill(kOne, follow_up, follow_up) - begun / 2) < 3);
  restart();
  BOOST_TEST(send(call("f0", "f")).starts_with("repeated"));
  for (const char* command : {"x", "f"}) BOOST_TEST(fill(kTwo, command, command) > begun / 3);
}

BOOST_AUTO_TEST_CASE(a_full_table_forgets_nothing_and_leaves_room_for_others) {
  const int first = fill(kOne, "a"), second = fill(kTwo, "a");
  BOOST_TEST(first > 230);  // half of the table
  BOOST_TEST(first < 263);
  BOOST_TEST(second > first / 2 - 3);
  BOOST_TEST(second < first / 2 + 3);
  restart();
  BOOST_TEST(send(call("new") + call("a0", "r2000") + call(""))
                 .starts_with("idempotency_table_full: repeated:rrrrrrrr executed:"));
  now = now.plus(kWindow * kSecond + 1);
  BOOST_TEST(fill(kTwo, "b") >= first - 8);  // its first calls share a page with expired ones
  now = now.plus(kWindow * kSecond + 1);
  for (int i = 0; i < 40; ++i) send({to_bytes("x")});
  restart();
  BOOST_TEST(pages() == 0);
}

BOOST_AUTO_TEST_CASE(a_call_that_meets_a_spent_budget_has_no_outcome_yet) {
  BOOST_TEST(send(call("a", "w19999") + call("b", "w2") + call("c")) == "executed:1 busy: executed:2 ");
  BOOST_TEST(send(call("b", "w2")) == "executed:3 ");
  BOOST_TEST(send(call("d", "w20001")) == "executed:too much ");  // it would never fit
}

BOOST_AUTO_TEST_CASE(other_calls_cannot_leave_a_call_half_done) {
  const Commands pair{encode(CallHeader{2, {}, "pair"}), to_bytes("x"), to_bytes("w15000")};
  BOOST_TEST(send(call("a", "w9000") + pair) == "executed:1 busy: busy: ");
  BOOST_TEST(send(pair) == "executed:2 executed:3 ");
}

BOOST_AUTO_TEST_CASE(repeats_of_long_results_stay_within_the_budget) {
  send(call("long", "r200000") + call("too long", "r300000"));
  BOOST_TEST(send(call("too long", "r300000")) == "results_dropped: ");
  Commands many;
  for (int i = 0; i < 128; ++i) many = many + call("long", "r200000");
  BOOST_TEST(send(many).ends_with("busy: "));
  std::size_t bytes = 0;
  for (const ByteView result : last.views()) bytes += result.size();
  BOOST_TEST(bytes > 500'000);
  BOOST_TEST(bytes < kMaxCachedBytesPerSession);
  BOOST_TEST(machine.count == 2);
}

BOOST_AUTO_TEST_CASE(a_client_beyond_its_share_leaves_room_for_others) {
  const int half = fill(kOne, "a");
  execution.service.set(kIdempotencyTableBytes, kTableBytes / 4);
  execution.version = 6;
  restart();
  BOOST_TEST(fill(kTwo, "a") == 0);

  execution.version = 7;
  restart();
  BOOST_TEST(fill(kOne, "b") == 0);
  BOOST_TEST(std::abs(fill(kTwo, "a") - half / 8) <= 1);
}

BOOST_AUTO_TEST_CASE(a_reader_leaves_nothing_in_the_table) {
  send(call("k"), kReader);
  restart();
  BOOST_TEST(pages() == 0);
}

BOOST_AUTO_TEST_CASE(a_header_without_its_commands_or_inside_a_call_is_an_ordinary_command) {
  const Bytes of_two = encode(CallHeader{2, {}, "k"});
  BOOST_TEST(send({of_two, to_bytes("x")}) == "executed:1 executed:2 ");
  for (const char* expected : {"executed:3 executed:4 ", "repeated:3 repeated:4 "})
    BOOST_TEST(send(Commands{of_two} + call("inner")) == expected);
}

BOOST_AUTO_TEST_CASE(the_audit_accepts_the_table_while_its_settings_go_up_and_down) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    Random random(seed);
    Group group;
    BOOST_TEST_INFO_SCOPE("seed " << seed);
    group.auditor.emplace();
    group.execution.version = kOldestProtocolVersion;
    group.restart();

    while (group.slot < 1000) {
      if (random.below(40) == 0) {
        if (group.execution.version < kLatestProtocolVersion && random.below(4) == 0) ++group.execution.version;
        group.execution.service.set(kIdempotencyTableBytes, std::uint64_t{256} << random.below(10));
        group.set_window(std::uint64_t{1} << random.below(8));
      }
      group.now = group.in(random.below(3));
      const std::uint64_t offset_us = random.below(std::uint64_t{2} << random.below(8)) * kSecond;
      const AgreedTime deadlines[] = {
          {}, group.now.plus(offset_us), AgreedTime(group.now.value - std::min(group.now.value, offset_us))};
      const std::uint64_t key = random.below(30);
      const char* const commands[] = {"x", "f", "c", "r2000"};
      const char* const command = commands[(key + (random.below(20) == 0)) % 4];
      group.send(call(std::to_string(key), command, deadlines[random.below(3)]));
    }
    BOOST_TEST(group.commands_run == static_cast<std::uint64_t>(group.machine.count));
  }
}

BOOST_AUTO_TEST_CASE(golden_bytes) {
  BOOST_TEST(to_hex(encode(CallHeader{2, AgreedTime(0x0a), "k"})) == "8502000a00000000000000010000006b");
  BOOST_TEST(to_hex(encode(CallResult{CallStatus::repeated, SequenceNumber(7), {{0xff}}})) ==
             "0107000000000000000100000001000000ff");
}

BOOST_AUTO_TEST_CASE(the_index_finds_the_newest_record_while_pages_expire_and_after_loading) {
  constexpr std::uint64_t kKeys = 3000, kRecords = 20'000, kStepUs = 1'000'000, kLifeUs = 4000 * kStepUs;
  const auto key_of = [](std::uint64_t n) { return hash("key", Writer().u64(n).bytes()); };
  ExpiringTable table("c"), loaded("c");
  std::map<std::uint64_t, AgreedTime> expiries;
  Random random(1);
  for (std::uint64_t i = 0; i < kRecords; ++i, now = now.plus(kStepUs)) {
    const std::uint64_t n = random.below(kKeys);
    table.add(key_of(n), {}, expiries[n] = now.plus(kLifeUs), {kOne, ClientRole::writer, now});
    table.drop_expired_page(now);
  }
  const std::vector<Bytes> pages = table.take_changed();
  BOOST_TEST(!table.leaf(pages.front()).has_value());
  for (auto page = pages.rbegin(); page != pages.rend() && table.leaf(*page); ++page)
    BOOST_REQUIRE(loaded.load_leaf(*page, *table.leaf(*page)));
  for (const ExpiringTable* each : {&table, &loaded}) {
    for (const auto& [n, expiry] : expiries) {
      const auto found = each->find(key_of(n), now);
      if (found) BOOST_REQUIRE(found->expiry == expiry);
      else BOOST_REQUIRE(expiry < now);
    }
  }
}

BOOST_AUTO_TEST_CASE(pages_that_do_not_decode_are_refused) {
  ExpiringTable table("c");
  table.add({}, to_bytes("value"), now, {kOne, ClientRole::writer, now});
  const Bytes key = table.take_changed().at(0), page = table.leaf(key).value();
  for (std::size_t size = 0; size < page.size(); ++size)
    BOOST_TEST(!ExpiringTable("c").load_leaf(key, ByteView(page).first(size)));
  BOOST_TEST(!ExpiringTable("c").load_leaf(ByteView(key).first(5), page));
  BOOST_TEST(!table.load_leaf(key, page));  // twice
  BOOST_TEST(ExpiringTable("c").load_leaf(key, page));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::call_table_test
