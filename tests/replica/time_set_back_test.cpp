// A restore sets a wrong agreed time back. Nothing that has expired revives, and no call executes twice.
#include <boost/test/unit_test.hpp>
#include <random>

#include "booking/booking_machine.hpp"
#include "booking/results.hpp"
#include "crypto/batch.hpp"
#include "gateway/feed/group_time.hpp"
#include "replica/application.hpp"
#include "replica/leaf_keys.hpp"
#include "store/layout.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::time_set_back_test {
namespace {

using namespace booking;

constexpr std::uint64_t kSecond = 1'000'000, kHour = 3600, kYear = 365 * 24 * kHour, kWindow = 900;
constexpr ClientId kOperator(0);

constexpr AgreedTime at(std::uint64_t second) { return AgreedTime((1'000'000 + second) * kSecond); }
Reserve reserve(const std::string& id) { return {{{"V"}, std::nullopt, "C"}, id, {.unless_cancelled = true}}; }
Hold hold(const std::string& id, std::uint64_t seconds) { return {{{"V"}, std::nullopt, "C"}, id, seconds}; }

struct Group {
  explicit Group(const ExecutionSettings& settings = {}) {
    roster.add_client(kOperator, {PublicKey{}, ClientRole::operator_role});
    application.emplace(machine, roster, settings);
    run(Open{"V", "C", 20, {}});
  }
  // Executes the command in a slot of its own, whose batch has the time `clock`. Returns what the caller is told.
  std::string run(const Command& command, const std::string& key = "", AgreedTime deadline = {}) {
    const std::vector<Bytes> commands{encode(CallHeader{1, deadline, key}), encode(command)};
    const std::uint64_t slot = batches.size() + 1;
    const auto request =
        std::make_shared<const Request>(make_request(kOperator, RequestNumber(slot), encode_commands(commands), {}));
    batches.push_back(make_batch(clock, {request}));
    const auto answers = application->apply({SequenceNumber(slot), ViewNumber(0), batches.back(), false});
    const CommandOutcome outcome = outcomes_of(*decode_commands(request->body), answers.at(0).results).at(0);
    if (outcome.status != CallStatus::executed) return std::string(name_of(outcome.status));
    const Result result = decode_result(outcome.result).value();
    return result.accepted ? "accepted" : std::string(name_of(result.reason));
  }
  // Sets the time back to `second`, and goes on from the leaves alone, as the new group does.
  void restore(std::uint64_t second) {
    clock = at(second);
    BOOST_REQUIRE(application->set_time_back(clock, batches));
    const Digest root = application->root();
    const std::vector<Record> leaves = application->take_unsaved();
    application->clear();
    for (const auto& [table, key, value] : leaves) {
      if (value) BOOST_REQUIRE(application->load(leaf_key(key), *unseal_value(table, key, *value)));
    }
    BOOST_REQUIRE(application->finish_loading());
    BOOST_REQUIRE(application->root() == root);
  }

  Roster roster;
  BookingMachine machine;
  std::optional<Application> application;
  AgreedTime clock = at(0);
  std::vector<BatchPtr> batches;
};

BOOST_AUTO_TEST_SUITE(time_set_back)

BOOST_AUTO_TEST_CASE(new_calls_work_and_no_old_call_executes) {
  for (const std::uint64_t jump : {kHour, kYear}) {
    Group group;
    BOOST_TEST(group.run(reserve("near"), "near", at(5)) == "accepted");
    BOOST_TEST(group.run(reserve("before"), "before", at(600)) == "accepted");
    group.clock = at(jump);
    BOOST_TEST(group.run(reserve("forgotten"), "forgotten", at(jump + 30)) == "accepted");
    group.clock = at(jump + 2 * kWindow);
    BOOST_TEST(group.run(reserve("during"), "during", at(jump + 2 * kWindow + 30)) == "accepted");
    group.clock = at(10);
    BOOST_TEST(group.run(reserve("refused"), "refused", at(600)) == "call_too_old");

    group.restore(20);
    BOOST_TEST(group.run(reserve("new"), "new", at(50)) == "accepted");
    BOOST_TEST(group.run(reserve("near"), "near", at(5)) == "call_too_old");  // deadline_passed would be false
    BOOST_TEST(group.run(reserve("before"), "before", at(600)) == "call_too_old");
    BOOST_TEST(group.run(reserve("refused"), "refused", at(600)) == "call_too_old");
    group.clock = at(60);
    BOOST_TEST(group.run(reserve("late"), "late", at(50)) == "deadline_passed");
    group.clock = at(601);
    BOOST_TEST(group.run(reserve("before"), "before", at(600)) == "call_too_old");
    group.clock = at(jump);
    BOOST_TEST(group.run(reserve("forgotten"), "forgotten", at(jump + 30)) == "call_too_old");
    BOOST_TEST(group.run(reserve("during"), "during", at(jump + 2 * kWindow + 30)) == "repeated");
  }
}

BOOST_FIXTURE_TEST_CASE(what_has_expired_stays_expired, Group) {
  BOOST_TEST(run(hold("held", 600)) == "accepted");
  BOOST_TEST(run(Acquire{"job", "a", 600}) == "accepted");
  BOOST_TEST(run(reserve("cancelled"), "key") == "accepted");
  BOOST_TEST(run(Cancel{.booking = "cancelled", .tombstone = true}) == "accepted");
  clock = at(kHour);
  BOOST_TEST(run(ShowEpoch{}, "", at(1)) == "deadline_passed");  // no command runs, so the hold is only due

  restore(10);
  BOOST_TEST(run(Confirm{"held"}) == "hold_expired");
  BOOST_TEST(run(CheckFence{"job", 1}) == "stale_token");
  BOOST_TEST(run(reserve("cancelled"), "key") == "call_too_old");    // the outcome is gone, but the key stays used
  BOOST_TEST(run(reserve("cancelled"), "other key") == "accepted");  // the tombstone is gone
}

BOOST_FIXTURE_TEST_CASE(a_repeat_with_a_new_deadline_does_not_execute, Group) {
  BOOST_TEST(run(reserve("a"), "key", at(3)) == "accepted");
  clock = at(kYear);
  run(ShowEpoch{});
  restore(6);
  BOOST_TEST(run(reserve("a"), "key", at(36)) == "call_too_old");
}

BOOST_AUTO_TEST_CASE(no_record_is_left_out_for_lack_of_room) {
  ExecutionSettings settings;
  settings.service.set(kIdempotencyTableBytes, 4096);
  Group group(settings);
  const auto call = [&](std::uint64_t n) {
    return group.run(Acquire{"job", "a", 1}, std::to_string(n), at(kYear + 2 * kWindow * n));
  };
  for (std::uint64_t n = 0; n < 40; ++n) {
    group.clock = at(kYear + 2 * kWindow * n);
    BOOST_TEST(call(n) == "accepted");
  }
  group.restore(10);
  group.clock = at(kYear + 2 * kWindow * 30);
  BOOST_TEST(call(30) == "call_too_old");
}

// The oracle: a key does not execute while agreed time is within a promise that the group has made for it.
BOOST_AUTO_TEST_CASE(no_key_executes_twice_within_its_promised_time) {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    std::mt19937_64 random(seed);
    const auto one_of = [&](std::initializer_list<std::uint64_t> all) { return all.begin()[random() % all.size()]; };
    struct Call {
      AgreedTime deadline, promised;
    };
    std::map<std::string, Call> calls;
    Group group;
    std::uint64_t present = 2 * kHour, wrong_by = kHour;  // the clocks show present + wrong_by - kHour
    for (int step = 0; step < 80; ++step) {
      present += one_of({0, 1, 5, 60, 300});
      if (random() % 8 == 0) wrong_by = one_of({0, kHour, kHour, kHour + kWindow, 2 * kHour, kYear});
      if (step == 40) {
        wrong_by = kHour;
        if (at(present) < group.application->now()) group.restore(present);
      }
      const std::uint64_t second = present + wrong_by - kHour;
      group.clock = at(second);

      const std::string key = std::to_string(random() % 16);
      Call& call = calls[key];
      AgreedTime deadline = at(one_of({present, second}) + one_of({3, 30, 800, 2 * kWindow}));
      if (random() % 2 == 0) deadline = random() % 4 == 0 ? AgreedTime() : call.deadline;
      const std::string answer = group.run(Acquire{key, "a", 1}, key, deadline);
      const AgreedTime now = group.application->now();
      BOOST_TEST_INFO_SCOPE("seed " << seed << ", step " << step);
      if (answer == "accepted") BOOST_REQUIRE(now.value > call.promised.value);
      if (answer == "accepted" || answer == "repeated") {
        const AgreedTime since = answer == "accepted" ? std::max(now, deadline) : deadline;
        call = {deadline, std::max(call.promised, since.plus(kWindow * kSecond))};
      }
    }
  }
}

BOOST_FIXTURE_TEST_CASE(what_began_under_the_wrong_time_lasts_for_its_length, Group) {
  clock = at(kYear);
  BOOST_TEST(run(hold("a", 60)) == "accepted");
  BOOST_TEST(run(hold("b", 60)) == "accepted");
  BOOST_TEST(run(Acquire{"job", "a", 60}) == "accepted");
  BOOST_TEST(run(reserve("cancelled")) == "accepted");
  BOOST_TEST(run(Cancel{.booking = "cancelled", .tombstone = true}) == "accepted");

  restore(10);
  clock = at(69);
  BOOST_TEST(run(Confirm{"a"}) == "accepted");
  BOOST_TEST(run(CheckFence{"job", 1}) == "accepted");
  BOOST_TEST(run(reserve("cancelled")) == "booking_cancelled");
  clock = at(70);
  BOOST_TEST(run(Confirm{"b"}) == "hold_expired");
  BOOST_TEST(run(CheckFence{"job", 1}) == "stale_token");
  clock = at(11 + kWindow);
  BOOST_TEST(run(reserve("cancelled")) == "accepted");
}

BOOST_FIXTURE_TEST_CASE(a_lease_that_outlasts_the_jump_keeps_its_end, Group) {
  BOOST_TEST(run(Acquire{"job", "a", 2 * kHour}) == "accepted");
  clock = at(kHour);
  run(ShowEpoch{});
  restore(10);
  clock = at(2 * kHour - 1);
  BOOST_TEST(run(CheckFence{"job", 1}) == "accepted");
  clock = at(2 * kHour);
  BOOST_TEST(run(CheckFence{"job", 1}) == "stale_token");
}

BOOST_AUTO_TEST_CASE(a_gateway_tolerates_what_a_liar_can_do_to_the_time) {
  const feed::GroupTime time{at(kHour), 5 * kSecond, kWindow * kSecond};
  BOOST_TEST(time.seconds_ahead_of(at(kHour - 10)) == 0u);
  BOOST_TEST(time.seconds_ahead_of(at(0)) == kHour);
  BOOST_TEST(time.seconds_behind(at(kHour + 60), std::chrono::seconds(5)) == 0u);
  BOOST_TEST(time.seconds_behind(at(2 * kHour), std::chrono::seconds(5)) == kHour);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::time_set_back_test
