// The client accepts an outcome only when f+1 replicas give the same answer.
#include "sdk/client/client_proxy.hpp"

#include <algorithm>
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "crypto/keys.hpp"
#include "tests/support/client_rig.hpp"

namespace breakwater::client_test {
namespace {

using namespace std::chrono_literals;

using testing::Desk;
using testing::kCluster;
using testing::kCommands;
using testing::kSelf;

std::string names(const std::vector<ReplicaId>& replicas) {
  std::string out;
  for (const ReplicaId id : replicas) out += std::to_string(id.value) + " ";
  return out;
}

BOOST_AUTO_TEST_SUITE(client)

BOOST_AUTO_TEST_CASE(the_first_sending_is_a_signed_request_to_the_primary) {
  Desk desk;
  desk.submit();
  BOOST_TEST(desk.transport.receivers() == "0 ");
  const auto frame = decode_client_frame(desk.transport.sent.at(0).second);
  BOOST_REQUIRE(frame.has_value());
  const RequestPtr request = std::get<RequestPtr>(*frame);
  BOOST_TEST((request->client == kSelf && request->number == RequestNumber(3)));
  BOOST_TEST((request->body == encode_commands(kCommands)));
  const Statement asked = request_statement(kCluster, *request);
  BOOST_TEST(ed25519_holds(SigningKey::from_seed(Seed{{5}}).public_key(), asked.encode(), request->signature));
  BOOST_TEST(desk.client.outstanding() == 1u);
}

BOOST_AUTO_TEST_CASE(a_weak_quorum_of_equal_replies_concludes_once) {
  Desk desk;
  desk.submit();
  desk.now += 7ms;
  desk.hear(Desk::reply(2));
  BOOST_TEST(!desk.concluded());
  desk.hear(Desk::reply(1));
  BOOST_REQUIRE(desk.concluded());
  const Outcome& outcome = desk.outcomes[0];
  BOOST_TEST((outcome.number == RequestNumber(3)));
  BOOST_TEST((outcome.status == ReplyStatus::executed));
  BOOST_TEST((outcome.sequence == SequenceNumber(17)));
  BOOST_TEST((outcome.results == Desk::reply(0).results));
  BOOST_TEST(names(outcome.replicas) == "1 2 ");
  BOOST_TEST(outcome.latency.count() == 7000);
  BOOST_TEST(desk.client.outstanding() == 0u);
  desk.hear(Desk::reply(0));
  desk.hear(Desk::reply(3));
  desk.after(60s);
  BOOST_TEST(desk.outcomes.size() == 1u);
}

// f+1 for n = 4, 7, 10 and, with more replicas than 3f+1, 6.
BOOST_DATA_TEST_CASE(fewer_than_a_weak_quorum_conclude_nothing, boost::unit_test::data::make({4u, 6u, 7u, 10u}), n) {
  const std::uint32_t f = (n - 1) / 3;
  Desk desk(n);
  desk.submit();
  for (std::uint32_t id = 0; id < f; ++id) desk.hear(Desk::reply(id));
  BOOST_TEST(!desk.concluded());
  for (int i = 0; i < 5; ++i) desk.hear(Desk::reply(0));  // one replica counts once
  BOOST_TEST(!desk.concluded());
  desk.hear(Desk::reply(f));
  BOOST_TEST(desk.concluded());
}

struct Voiceless {
  const char* what;
  void (*change)(Reply& reply);
};
std::ostream& operator<<(std::ostream& out, const Voiceless& voiceless) { return out << voiceless.what; }

// Three replicas send each of these replies. So if such a reply counted, the client would accept it.
const Voiceless kVoiceless[] = {
    {"another request", [](Reply& r) { r.request.bytes[0] ^= 1; }},
    {"no admission",
     [](Reply& r) {
       r.status = ReplyStatus::overloaded;
       r.sequence = {};
       r.results.clear();
     }},
    {"another client", [](Reply& r) { r.client = ClientId(6); }},
    {"another number", [](Reply& r) { r.number = RequestNumber(4); }},
};

BOOST_DATA_TEST_CASE(some_replies_count_for_nothing, kVoiceless, voiceless) {
  Desk desk;
  desk.submit();
  for (const std::uint32_t id : {1u, 2u, 3u}) {
    Reply reply = Desk::reply(id);
    voiceless.change(reply);
    desk.hear(reply);
  }
  BOOST_TEST(!desk.concluded());
  BOOST_TEST(desk.client.outstanding() == 1u);
  desk.hear(Desk::reply(1));
  BOOST_TEST(!desk.concluded());
  desk.hear(Desk::reply(2));
  BOOST_TEST(desk.concluded());  // and they did no harm either
}

BOOST_AUTO_TEST_CASE(a_replica_speaks_for_itself_only) {
  Desk desk;
  desk.submit();
  for (const std::uint32_t claimed : {0u, 1u, 3u}) desk.hear(2, encode_frame(Desk::reply(claimed)));
  desk.hear(Desk::reply(1));
  BOOST_TEST(!desk.concluded());
  desk.hear(Desk::reply(2));
  BOOST_REQUIRE(desk.concluded());
  BOOST_TEST(names(desk.outcomes[0].replicas) == "1 2 ");
}

BOOST_AUTO_TEST_CASE(nonsense_has_no_voice) {
  Desk desk;
  desk.submit();
  const Bytes good = encode_frame(Desk::reply(1));
  desk.hear(1, {});
  desk.hear(1, to_bytes("nonsense"));
  desk.hear(1, encode_frame(StatusQuery{}));
  for (std::size_t size = 0; size < good.size(); ++size) desk.hear(1, {good.begin(), good.begin() + size});
  BOOST_TEST(!desk.concluded());
  desk.hear(Desk::reply(2));
  BOOST_TEST(!desk.concluded());
  desk.hear(1, good);
  BOOST_TEST(desk.concluded());
}

const Voiceless kDifferences[] = {
    {"another result", [](Reply& r) { r.results[0] = to_bytes("not done"); }},
    {"one result fewer", [](Reply& r) { r.results.pop_back(); }},
    {"the results in another order", [](Reply& r) { std::swap(r.results[0], r.results[1]); }},
    {"another slot", [](Reply& r) { r.sequence = SequenceNumber(18); }},
    {"another status", [](Reply& r) { r.status = ReplyStatus::number_reused; }},
};

BOOST_DATA_TEST_CASE(replies_that_differ_never_add_up, kDifferences, difference) {
  Desk desk;
  desk.submit();
  Reply liar = Desk::reply(3);
  difference.change(liar);
  desk.hear(liar);
  desk.hear(Desk::reply(0));
  BOOST_TEST(!desk.concluded());
  desk.hear(Desk::reply(1));
  BOOST_REQUIRE(desk.concluded());
  BOOST_TEST(names(desk.outcomes[0].replicas) == "0 1 ");
  BOOST_TEST((desk.outcomes[0].results == Desk::reply(0).results));
  BOOST_TEST((desk.outcomes[0].sequence == SequenceNumber(17)));
}

// A replica that changes its answer does not count twice. Only its last answer counts.
BOOST_AUTO_TEST_CASE(the_last_word_of_a_replica_counts) {
  Desk desk;
  desk.submit();
  Reply other = Desk::reply(0);
  other.results[0] = to_bytes("not done");
  desk.hear(other);
  desk.hear(Desk::reply(0));
  other.replica = ReplicaId(1);
  desk.hear(other);
  BOOST_TEST(!desk.concluded());
  desk.hear(Desk::reply(2));
  BOOST_REQUIRE(desk.concluded());
  BOOST_TEST(names(desk.outcomes[0].replicas) == "0 2 ");
}

BOOST_AUTO_TEST_CASE(the_view_is_a_hint_and_no_part_of_the_answer) {
  Desk desk;
  desk.submit();
  Reply first = Desk::reply(1), second = Desk::reply(2);
  first.view = ViewNumber(9);
  second.view = ViewNumber(2);
  desk.hear(first);
  desk.hear(second);
  BOOST_REQUIRE(desk.concluded());
  BOOST_TEST((desk.outcomes[0].view == ViewNumber(2)));  // one liar alone cannot raise it
  desk.transport.sent.clear();
  desk.submit(4);
  BOOST_TEST(desk.transport.receivers() == "2 ");
}

BOOST_DATA_TEST_CASE(expired_and_reused_numbers_are_outcomes, boost::unit_test::data::make({1, 2}), status) {
  Desk desk;
  desk.submit();
  for (const std::uint32_t id : {0u, 1u}) {
    Reply reply = Desk::reply(id);
    reply.status = static_cast<ReplyStatus>(status);
    reply.sequence = SequenceNumber(status == 1 ? 0 : 17);
    reply.results.clear();
    desk.hear(reply);
  }
  BOOST_REQUIRE(desk.concluded());
  BOOST_TEST((desk.outcomes[0].status == static_cast<ReplyStatus>(status)));
}

BOOST_AUTO_TEST_CASE(the_same_bytes_go_to_all_after_a_pause_that_grows) {
  Desk desk;
  desk.submit(3, 60s);
  const Bytes frame = desk.transport.sent.at(0).second;
  std::vector<std::int64_t> sent_at_ms;
  for (int ms = 1; ms <= 20000; ++ms) {
    desk.transport.sent.clear();
    desk.after(1ms);
    if (desk.transport.sent.empty()) continue;
    sent_at_ms.push_back(ms);
    BOOST_TEST(desk.transport.receivers() == "0 1 2 3 ");
    for (const auto& [to, again] : desk.transport.sent) BOOST_TEST((again == frame));
  }
  // 250 ms, doubled up to 4 s.
  const std::vector<std::int64_t> expected = {250, 750, 1750, 3750, 7750, 11750, 15750, 19750};
  BOOST_TEST(sent_at_ms == expected, boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(a_request_waits_while_lower_numbers_are_answered_but_not_for_ever) {
  Desk desk;
  for (std::uint64_t number = 1; number <= 30; ++number) desk.submit(number);
  desk.transport.sent.clear();
  for (std::uint64_t number = 1; number <= 24; ++number) {
    desk.after(20ms);
    for (const std::uint32_t from : {0, 1}) desk.hear(Desk::reply(from, number));
  }
  BOOST_TEST(desk.transport.sent.empty());
  desk.after(20ms);
  BOOST_TEST(desk.transport.sent.size() == 6u * 4);
}

BOOST_AUTO_TEST_CASE(the_deadline_gives_an_outcome_without_a_status) {
  Desk desk;
  desk.submit(3, 900ms);
  desk.hear(Desk::reply(1));
  desk.after(899ms);
  BOOST_TEST(!desk.concluded());
  desk.after(1ms);
  BOOST_REQUIRE(desk.concluded());
  const Outcome& outcome = desk.outcomes[0];
  BOOST_TEST((outcome.number == RequestNumber(3)));
  BOOST_TEST(!outcome.status.has_value());
  BOOST_TEST(outcome.results.empty());
  BOOST_TEST(outcome.replicas.empty());
  BOOST_TEST(outcome.latency.count() == 900000);
  BOOST_TEST(desk.client.outstanding() == 0u);
  desk.transport.sent.clear();
  desk.hear(Desk::reply(2));  // too late
  desk.after(10s);
  BOOST_TEST(desk.outcomes.size() == 1u);
  BOOST_TEST(desk.transport.receivers() == "");
}

BOOST_AUTO_TEST_CASE(requests_conclude_apart_in_any_order) {
  Desk desk;
  desk.submit(3);
  desk.submit(4, 1s);
  desk.submit(5);
  BOOST_TEST(desk.client.outstanding() == 3u);
  desk.hear(Desk::reply(0, 5));
  desk.hear(Desk::reply(0, 3));
  BOOST_TEST(!desk.concluded());
  desk.hear(Desk::reply(1, 5));
  desk.after(1s);
  desk.hear(Desk::reply(1, 3));
  BOOST_REQUIRE(desk.outcomes.size() == 3u);
  BOOST_TEST((desk.outcomes[0].number == RequestNumber(5)));
  BOOST_TEST((desk.outcomes[1].number == RequestNumber(4) && !desk.outcomes[1].status));
  BOOST_TEST((desk.outcomes[2].number == RequestNumber(3)));
}

// A desk sends its next bundle from within the answer to the last.
BOOST_AUTO_TEST_CASE(an_outcome_may_submit_the_next_request) {
  Desk desk;
  int answered = 0;
  const auto next = [&](const Outcome&) {
    ++answered;
    desk.submit(4);
  };
  desk.client.submit(RequestNumber(3), kCommands, desk.now, 30s, next);
  desk.hear(Desk::reply(0));
  desk.hear(Desk::reply(1));
  BOOST_TEST(answered == 1);
  BOOST_TEST(desk.client.outstanding() == 1u);
  desk.client.submit(RequestNumber(6), kCommands, desk.now, 1s, [&](const Outcome&) { desk.submit(7); });
  desk.after(1s);
  BOOST_TEST(desk.client.outstanding() == 2u);
}

// Which replicas the client asked to be silent, and which to answer, in its last round: "silence 2 3, answers 0 1".
std::string told(const Desk& desk) {
  std::string silence, answers;
  for (const auto& [to, frame] : desk.transport.sent) {
    const auto decoded = decode_client_frame(frame);
    const auto* query = decoded ? std::get_if<StatusQuery>(&*decoded) : nullptr;
    if (query != nullptr) (query->silence ? silence : answers) += " " + std::to_string(to);
  }
  return "silence" + silence + ", answers" + answers;
}

// Completes requests, each answered by all replicas, until the client asks some replicas to be silent.
void settle(Desk& desk, std::uint64_t first) {
  for (std::uint64_t number = first; number < first + Repliers::kFirstTrial + 1; ++number) {
    desk.transport.sent.clear();
    desk.submit(number);
    desk.now += 4ms;
    for (const std::uint32_t id : {0u, 1u, 2u, 3u}) desk.hear(Desk::reply(id, number));
    if (told(desk) != "silence, answers") return;
  }
}

// Replica 0 is the primary, which gets the request directly.
BOOST_AUTO_TEST_CASE(a_client_that_knows_the_replicas_asks_some_for_silence) {
  Desk desk;
  settle(desk, 1);
  BOOST_TEST(told(desk) == "silence 0 2 3, answers 1");
  desk.transport.sent.clear();
  desk.submit(100);
  BOOST_TEST(desk.transport.receivers() == "0 ");
}

BOOST_AUTO_TEST_CASE(answers_that_disagree_make_it_ask_everybody_at_once) {
  Desk desk;
  settle(desk, 1);
  desk.transport.sent.clear();
  desk.submit(100);
  desk.transport.sent.clear();
  Reply lie = Desk::reply(1, 100);
  lie.sequence = lie.sequence.next();
  desk.hear(Desk::reply(0, 100));
  BOOST_TEST(desk.transport.sent.empty());
  desk.hear(lie);
  BOOST_TEST(told(desk) == "silence, answers 0 1 2 3");
  BOOST_TEST(desk.transport.receivers() == "0 1 2 3 0 1 2 3 ");  // and the request itself
  desk.hear(Desk::reply(3, 100));
  BOOST_TEST(desk.client.outstanding() == 0u);
  // A replica that lied is not chosen again.
  settle(desk, 200);
  settle(desk, 300);
  BOOST_TEST(told(desk) == "silence 0 1 3, answers 2");
}

BOOST_AUTO_TEST_CASE(an_answer_that_is_late_for_this_group_makes_it_ask_everybody) {
  Desk desk;
  settle(desk, 1);
  desk.submit(100);
  desk.hear(Desk::reply(0, 100));
  desk.transport.sent.clear();
  desk.after(49ms);
  BOOST_TEST(desk.transport.sent.empty());
  desk.after(1ms);  // an outcome takes 4 ms here, and usually all four answer
  BOOST_TEST(told(desk) == "silence, answers 0 1 2 3");
  desk.hear(Desk::reply(2, 100));
  BOOST_TEST(desk.client.outstanding() == 0u);
  settle(desk, 200);
  settle(desk, 300);
  BOOST_TEST(told(desk) == "silence 0 1 3, answers 2");  // 1 was silent
}

// A liar may answer just before everybody would be asked, and make each outcome take that long.
BOOST_AUTO_TEST_CASE(who_often_answers_long_after_the_others_is_chosen_no_more) {
  Desk desk;
  settle(desk, 1);
  desk.transport.sent.clear();
  std::uint64_t number = 100;
  for (; desk.transport.sent.size() == number - 100; ++number) {
    desk.submit(number);
    desk.after(4ms);
    desk.hear(Desk::reply(0, number));
    desk.after(45ms);  // nothing is resent: the late answers did not change the usual latency
    desk.hear(Desk::reply(1, number));
  }
  BOOST_TEST(number == 107u);
  desk.transport.sent.clear();
  settle(desk, 200);
  settle(desk, 300);
  BOOST_TEST(told(desk) == "silence 0 1 3, answers 2");
}

// Each answer arrives `after` the client resent its request to all replicas.
void answer_late(Desk& desk, std::chrono::milliseconds after, std::uint64_t requests) {
  settle(desk, 1);
  for (std::uint64_t number = 100; number < 100 + requests; ++number) {
    desk.submit(number);
    desk.after(50ms);  // an outcome takes 4 ms here
    desk.after(after);
    for (const std::uint32_t id : {0u, 1u, 2u, 3u}) desk.hear(Desk::reply(id, number));
  }
}

std::string told_of(Desk& desk, std::initializer_list<std::uint64_t> numbers) {
  desk.transport.sent.clear();
  for (const std::uint64_t number : numbers) desk.submit(number);
  return desk.transport.receivers();
}

// Sending every request to all replicas makes a busy group busier. That once cost a third of its throughput.
BOOST_AUTO_TEST_CASE(where_the_answer_was_about_to_come_all_are_told_needlessly) {
  Desk needless, needed;
  answer_late(needless, 0ms, 100);
  BOOST_TEST(told_of(needless, {200}) == "0 ");
  answer_late(needed, 4ms, 100);
  BOOST_TEST(told_of(needed, {200}) == "0 1 2 3 ");
}

// If every backup got every request, all would relay the same ones, and their limit would be the group's.
BOOST_AUTO_TEST_CASE(backups_take_turns_when_the_primary_is_not_enough) {
  for (const auto& [n, expected] : {std::pair{4u, "0 3 0 1 0 2 "}, {7u, "0 6 1 0 1 2 0 2 3 "}}) {
    Desk desk(n);
    answer_late(desk, 4ms, 5);
    std::uint64_t number = 200;
    while (number < 200 + 2 * Routes::kCounted) desk.submit(number++);
    while (number < 280 && told_of(desk, {number}).size() < 2 * n) ++number;  // up to one that goes to all
    BOOST_TEST(told_of(desk, {299, 300, 301}) == expected);
  }
}

BOOST_AUTO_TEST_CASE(greet_asks_all_and_learns_the_view) {
  Desk desk;
  desk.client.greet();
  BOOST_TEST(desk.transport.receivers() == "0 1 2 3 ");
  for (const auto& [to, frame] : desk.transport.sent) {
    const auto asked = decode_client_frame(frame);
    BOOST_REQUIRE(asked.has_value());
    const auto* query = std::get_if<StatusQuery>(&*asked);
    BOOST_REQUIRE(query != nullptr);
    BOOST_TEST(!query->with_state_digest);  // it would cost each replica a Merkle update per desk
  }
  StatusReport report;
  report.engine = "pbft";
  report.role = "backup";
  report.view = ViewNumber(6);
  report.replica = ReplicaId(3);
  desk.hear(2, encode_frame(report));  // another replica's report
  desk.hear(3, encode_frame(report));
  desk.transport.sent.clear();
  desk.submit();
  BOOST_TEST(desk.transport.receivers() == "0 ");  // one replica alone is not believed
  report.replica = ReplicaId(2);
  desk.hear(2, encode_frame(report));
  desk.transport.sent.clear();
  desk.submit(4);
  BOOST_TEST(desk.transport.receivers() == "2 ");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::client_test
