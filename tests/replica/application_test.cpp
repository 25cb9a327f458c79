// What a checkpoint saves of the state, and when it is hashed.
#include "replica/application.hpp"

#include <boost/test/unit_test.hpp>

#include "booking/booking_machine.hpp"
#include "crypto/batch.hpp"
#include "replica/leaf_keys.hpp"
#include "store/layout.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/occupied_suites.hpp"

namespace breakwater::application_test {
namespace {

using booking::Cancel;
using booking::Reserve;

constexpr std::uint32_t kBundle = 256;

Bytes reservation(std::uint64_t number) {
  return booking::encode(Reserve{{{"V"}, std::nullopt, "A"}, std::to_string(number), {}});
}
Bytes cancellation(std::uint64_t number) { return booking::encode(Cancel{std::to_string(number), {}}); }

// One replica's state. Each slot has one request of client 0, the operator.
struct Copy {
  Copy() : application(machine, roster(), {}) {
    execute({booking::encode(booking::Open{"V", "A", booking::kMaxSuitesPerClass, {}})});
  }
  static const Roster& roster() {
    static const Roster made = [] {
      Roster roster;
      roster.add_client(ClientId(0), {PublicKey{}, ClientRole::operator_role});
      return roster;
    }();
    return made;
  }
  RequestPtr execute(const std::vector<Bytes>& commands, const Bytes& acknowledged = {}) {
    ++slots;
    const auto request = std::make_shared<const Request>(
        make_request(ClientId(0), RequestNumber(slots), encode_commands(commands, 0, {}, acknowledged), {}));
    application.apply({SequenceNumber(slots), ViewNumber(0), make_batch(AgreedTime(slots), {request}), false});
    return request;
  }
  void execute_each(std::uint64_t first, std::uint64_t last, Bytes (*command)(std::uint64_t)) {
    for (std::uint64_t n = first; n <= last; n += kBundle) {
      std::vector<Bytes> commands;
      for (std::uint64_t i = n; i <= std::min(last, n + kBundle - 1); ++i) commands.push_back(command(i));
      execute(commands);
    }
  }
  // The keys of bookings that a checkpoint here would save; they come in the order of the store.
  std::vector<Bytes> take_saved() {
    std::vector<Bytes> keys;
    for (const Record& record : application.take_unsaved()) {
      if (!keys.empty()) BOOST_TEST(keys.back() < record.key);
      if (record.value) BOOST_TEST(unseal_value(record.table, record.key, *record.value));
      keys.push_back(record.key);
    }
    std::erase_if(keys, [](const Bytes& key) { return !as_text(leaf_key(key)).starts_with("bb"); });
    return keys;
  }

  booking::BookingMachine machine;
  Application application;
  std::uint64_t slots = 0;
};

BOOST_AUTO_TEST_SUITE(application)

BOOST_AUTO_TEST_CASE(acknowledged_results_leave_the_state_and_their_request_stays_spent) {
  Copy copy;
  std::vector<RequestPtr> requests;
  for (std::uint64_t i = 0; i < 3; ++i) requests.push_back(copy.execute(std::vector(64, reservation(i))));
  copy.execute({cancellation(0), cancellation(2)}, {0, 1, 3, 5, 255});  // only 1 and 3 name a request
  std::size_t long_results = 0;
  for (const Record& record : copy.application.take_unsaved())
    long_results += SessionTable::owns(leaf_key(record.key)) && record.value && record.value->size() > 64 * 20;
  BOOST_TEST(long_results == 1u);

  const auto again =
      copy.application.apply({SequenceNumber(9), ViewNumber(0), make_batch(AgreedTime(9), requests), false});
  BOOST_TEST(again.at(0).verdict == SessionVerdict::expired);
  BOOST_TEST(again.at(2).verdict == SessionVerdict::expired);
  BOOST_TEST(copy.application.cached_answer(requests[1]).value().results.size() == 64u);
  BOOST_TEST(occupied_suites(copy.machine).size() == 1u);
}

// With one leaf for each booking, or for neighbouring suites, the cancellations would touch pages all over the state.
BOOST_AUTO_TEST_CASE(a_checkpoint_saves_what_changed_wherever_that_is) {
  Copy copy;
  copy.execute_each(1, booking::kMaxSuitesPerClass, reservation);
  BOOST_TEST(copy.take_saved().size() > 25u);
  copy.execute_each(1, 200, [](std::uint64_t n) { return cancellation(n * 50); });
  BOOST_TEST(copy.take_saved().size() <= 2u);
}

// Neither hashing in between nor a restart changes the root.
BOOST_AUTO_TEST_CASE(when_leaves_are_hashed_does_not_show) {
  Copy copy, often;
  const auto execute_each = [&](std::uint64_t first, std::uint64_t last, Bytes (*command)(std::uint64_t)) {
    for (std::uint64_t n = first; n <= last; n += kBundle) {
      for (Copy* each : {&copy, &often}) each->execute_each(n, std::min(last, n + kBundle - 1), command);
      often.application.root();
    }
  };
  execute_each(1, 5000, reservation);
  execute_each(1, 4900, cancellation);  // so that records move
  BOOST_TEST(copy.application.root() == often.application.root());

  Copy restored;
  restored.application.clear();
  for (const Record& record : copy.application.take_unsaved()) {
    if (!record.value) continue;
    BOOST_REQUIRE(
        restored.application.load(leaf_key(record.key), *unseal_value(record.table, record.key, *record.value)));
  }
  BOOST_REQUIRE(restored.application.finish_loading());
  BOOST_TEST(restored.application.root() == copy.application.root());
  BOOST_TEST(copy.take_saved().empty());
}

// A session may hold 1 MiB of results. One more small result must not cause them to be encoded, hashed and written
// again. Listings are never written.
BOOST_AUTO_TEST_CASE(what_did_not_change_is_not_saved_again) {
  Copy copy;
  const Bytes listing = booking::encode(booking::Show{"V", std::nullopt, std::nullopt});
  const auto saved_bytes = [&] {
    std::size_t bytes = 0;
    for (const Record& record : copy.application.take_unsaved()) bytes += record.value ? record.value->size() : 0;
    return bytes;
  };
  copy.execute({reservation(1)});
  saved_bytes();
  for (int i = 0; i < 12; ++i) copy.execute({listing});
  BOOST_TEST(saved_bytes() < 3'000u);
  const std::vector<Bytes> refused(kMaxCommandsPerRequest, reservation(1));
  for (int i = 0; i < 12; ++i) copy.execute(refused);
  BOOST_TEST(saved_bytes() > 20'000u);
  copy.execute({reservation(2)});
  BOOST_TEST(saved_bytes() < 5'000u);
}

// A listing is not saved even if its request also changed something. A retry gets the same answers, except the listing.
BOOST_AUTO_TEST_CASE(a_list_beside_a_change_is_not_kept) {
  Copy copy;
  const Bytes listing = booking::encode(booking::Show{"V", std::nullopt, std::nullopt});
  const Bytes own = booking::encode(booking::Show{std::nullopt, std::nullopt, "1"});  // not there yet
  const Request request =
      make_request(ClientId(0), RequestNumber(7), encode_commands({own, reservation(1), listing}), Signature{});
  const auto shared = std::make_shared<const Request>(request);
  copy.application.take_unsaved();
  const auto answers =
      copy.application.apply({SequenceNumber(2), ViewNumber(0), make_batch(AgreedTime(2), {shared}), false});
  BOOST_TEST(answers.at(0).results.list()[2].size() > 9'000u);
  std::size_t saved = 0;
  for (const Record& record : copy.application.take_unsaved()) saved += record.value ? record.value->size() : 0;
  BOOST_TEST(saved < 3'000u);
  const auto again = copy.application.cached_answer(shared);
  BOOST_REQUIRE(again);
  BOOST_REQUIRE(again->verdict == SessionVerdict::duplicate);
  BOOST_REQUIRE(again->results.size() == 3);
  for (const int i : {0, 1}) BOOST_TEST(again->results.list()[i] == answers[0].results.list()[i], "command " << i);
  BOOST_TEST(booking::decode_result(again->results.list()[2])->reason == booking::Reason::too_much_at_once);
}

BOOST_AUTO_TEST_CASE(a_long_answer_is_not_copied_for_a_primary_that_repeats_its_request) {
  Copy copy;
  const Bytes body = encode_commands({booking::encode(booking::Show{"V", std::nullopt, std::nullopt})});
  const auto request = std::make_shared<const Request>(make_request(ClientId(0), RequestNumber(7), body, {}));
  const BatchPtr batch = make_batch(AgreedTime(2), {request});
  BOOST_TEST(copy.application.apply({SequenceNumber(2), ViewNumber(0), batch, false}).at(0).results.size() == 1u);
  BOOST_TEST(copy.application.apply({SequenceNumber(3), ViewNumber(0), batch, false}).at(0).results.size() == 0u);
  BOOST_TEST(copy.application.cached_answer(request)->results.size() == 1u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::application_test
