// The model of calls must object to wrong outcomes of the call table, and to nothing else.
#include "audit/models/calls.hpp"

#include <boost/test/unit_test.hpp>

#include "crypto/batch.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::audit::calls_test {
namespace {

using enum CallStatus;
constexpr std::uint64_t kWindowUs = 10'000'000;

// One request with one call, in a slot of its own.
struct Attempt {
  CallResult result = {};
  std::uint64_t at_us = 1;
  std::string key = "k", command = "command";
  std::uint64_t deadline_us = 0;
  std::uint32_t client = 1;
  ClientRole role = ClientRole::writer;
};
const CallResult kRepeated{repeated, SequenceNumber(1), {to_bytes("result")}};

// Returns the violations of these attempts.
std::string judge(const std::vector<Attempt>& attempts) {
  CallModel model;
  SequenceNumber slot;
  std::string found;
  for (const Attempt& a : attempts) {
    slot = slot.next();
    model.at_slot(slot, AgreedTime(a.at_us), ServiceSettings().set(kIdempotencyWindow, 10));
    const Bytes body = encode_commands({encode(CallHeader{1, AgreedTime(a.deadline_us), a.key}), to_bytes(a.command)});
    const auto request = std::make_shared<Request>(make_request(ClientId(a.client), RequestNumber(1), body, {}));
    const Results results{encode(a.result), a.result.status == executed ? to_bytes("result") : Bytes()};
    for (const CallViolation& violation : model.note({request, SessionVerdict::fresh, slot, results}, a.role))
      found += violation.what;
  }
  return found;
}

BOOST_AUTO_TEST_SUITE(audited_calls)

BOOST_AUTO_TEST_CASE(a_call_executes_once_within_the_window) {
  BOOST_TEST(judge({{}, {}}) == "the call \"k\" executed in slot 1 and again");
  BOOST_TEST(judge({{}, {.at_us = 1 + kWindowUs}}) != "");
  BOOST_TEST(judge({{}, {.at_us = 2 + kWindowUs}}) == "");
  BOOST_TEST(judge({{}, {.key = "other"}, {.client = 2}, {.key = ""}, {.key = ""}}) == "");
  BOOST_TEST(judge({{.role = ClientRole::reader}, {.role = ClientRole::reader}}) == "");
  BOOST_TEST(judge({{.key = "a\n\xff"}, {.key = "a\n\xff"}}).starts_with(R"(the call "a\n\xff")"));
}

BOOST_AUTO_TEST_CASE(later_attempts_get_the_first_outcome) {
  BOOST_TEST(judge({{}, {kRepeated}, {{busy}}, {.result = {key_reused}, .command = "other"}}) == "");
  BOOST_TEST(judge({{{table_full}}, {{busy}}, {}}) == "");
  BOOST_TEST(judge({{{deadline_passed}}, {{deadline_passed}}}) == "");
  BOOST_TEST(judge({{{deadline_passed}}, {}}) ==
             "the call \"k\" got 'executed', which contradicts its outcome in slot 1");
  for (const CallStatus status : {deadline_passed, key_reused, table_full}) BOOST_TEST(judge({{}, {{status}}}) != "");
  BOOST_TEST(judge({{}, {{repeated, SequenceNumber(1), {to_bytes("another result")}}}}) != "");
  BOOST_TEST(judge({{}, {{repeated, SequenceNumber(2), kRepeated.results}}}) != "");
  BOOST_TEST(judge({{}, {.result = kRepeated, .command = "other"}}) != "");
  BOOST_TEST(judge({{}, {.result = kRepeated, .client = 2}}) ==
             "the call \"k\" got 'repeated' without an earlier attempt");
}

BOOST_AUTO_TEST_CASE(nothing_executes_after_its_deadline) {
  BOOST_TEST(judge({{.at_us = 5, .deadline_us = 5}}) == "");
  BOOST_TEST(judge({{.at_us = 6, .key = "", .deadline_us = 5}}) == "a call executed after its deadline");
  BOOST_TEST(judge({{}, {.result = kRepeated, .at_us = 6, .deadline_us = 5}}) == "");
}

BOOST_AUTO_TEST_CASE(a_repeat_always_renews_the_key) {
  constexpr std::uint64_t kLaterUs = 3 * kWindowUs;
  for (const CallStatus status : {table_full, deadline_too_far})
    BOOST_TEST(judge({{}, {.result = {status}, .deadline_us = kLaterUs}}) != "");
  const Attempt repeat{.result = kRepeated, .deadline_us = kLaterUs};
  BOOST_TEST(judge({{}, repeat, {.result = {deadline_passed}, .at_us = kLaterUs + 1, .deadline_us = kLaterUs}}) != "");
}

BOOST_AUTO_TEST_CASE(a_key_lasts_beyond_its_deadline) {
  const Attempt first{.deadline_us = 5};
  for (const CallStatus status : {deadline_passed, too_old})
    BOOST_TEST(judge({first, {.result = {status}, .at_us = 5 + kWindowUs, .deadline_us = 5}}) != "");
  BOOST_TEST(judge({first, {.result = {too_old}, .at_us = 6 + kWindowUs, .deadline_us = 5}}) == "");
  BOOST_TEST(judge({{}, {.result = kRepeated, .at_us = 9, .deadline_us = 9 + kWindowUs}, {.at_us = 9 + kWindowUs}}) !=
             "");
  BOOST_TEST(judge({{.deadline_us = 2 + kWindowUs}}) != "");
  BOOST_TEST(judge({{.result = {deadline_too_far}, .deadline_us = 2 + kWindowUs}}) == "");
  BOOST_TEST(judge({{.result = {deadline_too_far}, .deadline_us = 1 + kWindowUs}}) != "");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::audit::calls_test
