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

using testing::ClientRig;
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
  ClientRig rig;
  rig.submit();
  BOOST_TEST(rig.transport.receivers() == "0 ");
  const auto frame = decode_client_frame(rig.transport.sent.at(0).second);
  BOOST_REQUIRE(frame.has_value());
  const RequestPtr request = std::get<RequestPtr>(*frame);
  BOOST_TEST((request->client == kSelf && request->number == RequestNumber(3)));
  BOOST_TEST((request->body == encode_commands(kCommands)));
  const Statement asked = request_statement(kCluster, *request);
  BOOST_TEST(verify_ed25519(SigningKey::from_seed(Seed{{5}}).public_key(), asked.encode(), request->signature));
  BOOST_TEST(rig.client.outstanding() == 1u);
}

BOOST_AUTO_TEST_CASE(a_weak_quorum_of_equal_replies_concludes_once) {
  ClientRig rig;
  rig.submit();
  rig.now += 7ms;
  rig.hear(ClientRig::reply(2));
  BOOST_TEST(!rig.concluded());
  rig.hear(ClientRig::reply(1));
  BOOST_REQUIRE(rig.concluded());
  const Outcome& outcome = rig.outcomes[0];
  BOOST_TEST((outcome.number == RequestNumber(3)));
  BOOST_TEST((outcome.status == ReplyStatus::executed));
  BOOST_TEST((outcome.sequence == SequenceNumber(17)));
  BOOST_TEST((outcome.results == ClientRig::reply(0).results));
  BOOST_TEST(names(outcome.replicas) == "1 2 ");
  BOOST_TEST(outcome.latency.count() == 7000);
  BOOST_TEST(rig.client.outstanding() == 0u);
  rig.hear(ClientRig::reply(0));
  rig.hear(ClientRig::reply(3));
  rig.after(60s);
  BOOST_TEST(rig.outcomes.size() == 1u);
}

// f+1 for n = 4, 7, 10 and, with more replicas than 3f+1, 6.
BOOST_DATA_TEST_CASE(fewer_than_a_weak_quorum_conclude_nothing, boost::unit_test::data::make({4u, 6u, 7u, 10u}), n) {
  const std::uint32_t f = (n - 1) / 3;
  ClientRig rig(n);
  rig.submit();
  for (std::uint32_t id = 0; id < f; ++id) rig.hear(ClientRig::reply(id));
  BOOST_TEST(!rig.concluded());
  for (int i = 0; i < 5; ++i) rig.hear(ClientRig::reply(0));  // one replica counts once
  BOOST_TEST(!rig.concluded());
  rig.hear(ClientRig::reply(f));
  BOOST_TEST(rig.concluded());
}

struct IgnoredReply {
  const char* what;
  void (*change)(Reply& reply);
};
std::ostream& operator<<(std::ostream& out, const IgnoredReply& ignored) { return out << ignored.what; }

// Three replicas send each of these replies. So if such a reply counted, the client would accept it.
const IgnoredReply kIgnoredReplies[] = {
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

BOOST_DATA_TEST_CASE(some_replies_count_for_nothing, kIgnoredReplies, ignored) {
  ClientRig rig;
  rig.submit();
  for (const std::uint32_t id : {1u, 2u, 3u}) {
    Reply reply = ClientRig::reply(id);
    ignored.change(reply);
    rig.hear(reply);
  }
  BOOST_TEST(!rig.concluded());
  BOOST_TEST(rig.client.outstanding() == 1u);
  rig.hear(ClientRig::reply(1));
  BOOST_TEST(!rig.concluded());
  rig.hear(ClientRig::reply(2));
  BOOST_TEST(rig.concluded());  // and they did no harm either
}

BOOST_AUTO_TEST_CASE(a_replica_speaks_for_itself_only) {
  ClientRig rig;
  rig.submit();
  for (const std::uint32_t claimed : {0u, 1u, 3u}) rig.hear(2, encode_frame(ClientRig::reply(claimed)));
  rig.hear(ClientRig::reply(1));
  BOOST_TEST(!rig.concluded());
  rig.hear(ClientRig::reply(2));
  BOOST_REQUIRE(rig.concluded());
  BOOST_TEST(names(rig.outcomes[0].replicas) == "1 2 ");
}

BOOST_AUTO_TEST_CASE(a_malformed_frame_is_ignored) {
  ClientRig rig;
  rig.submit();
  const Bytes good = encode_frame(ClientRig::reply(1));
  rig.hear(1, {});
  rig.hear(1, to_bytes("nonsense"));
  rig.hear(1, encode_frame(StatusQuery{}));
  for (std::size_t size = 0; size < good.size(); ++size) rig.hear(1, {good.begin(), good.begin() + size});
  BOOST_TEST(!rig.concluded());
  rig.hear(ClientRig::reply(2));
  BOOST_TEST(!rig.concluded());
  rig.hear(1, good);
  BOOST_TEST(rig.concluded());
}

const IgnoredReply kDifferences[] = {
    {"another result", [](Reply& r) { r.results[0] = to_bytes("not done"); }},
    {"one result fewer", [](Reply& r) { r.results.pop_back(); }},
    {"the results in another order", [](Reply& r) { std::swap(r.results[0], r.results[1]); }},
    {"another slot", [](Reply& r) { r.sequence = SequenceNumber(18); }},
    {"another status", [](Reply& r) { r.status = ReplyStatus::number_reused; }},
};

BOOST_DATA_TEST_CASE(replies_that_differ_never_add_up, kDifferences, difference) {
  ClientRig rig;
  rig.submit();
  Reply byzantine = ClientRig::reply(3);
  difference.change(byzantine);
  rig.hear(byzantine);
  rig.hear(ClientRig::reply(0));
  BOOST_TEST(!rig.concluded());
  rig.hear(ClientRig::reply(1));
  BOOST_REQUIRE(rig.concluded());
  BOOST_TEST(names(rig.outcomes[0].replicas) == "0 1 ");
  BOOST_TEST((rig.outcomes[0].results == ClientRig::reply(0).results));
  BOOST_TEST((rig.outcomes[0].sequence == SequenceNumber(17)));
}

// A replica that changes its answer does not count twice. Only its last answer counts.
BOOST_AUTO_TEST_CASE(only_the_last_reply_of_a_replica_counts) {
  ClientRig rig;
  rig.submit();
  Reply other = ClientRig::reply(0);
  other.results[0] = to_bytes("not done");
  rig.hear(other);
  rig.hear(ClientRig::reply(0));
  other.replica = ReplicaId(1);
  rig.hear(other);
  BOOST_TEST(!rig.concluded());
  rig.hear(ClientRig::reply(2));
  BOOST_REQUIRE(rig.concluded());
  BOOST_TEST(names(rig.outcomes[0].replicas) == "0 2 ");
}

BOOST_AUTO_TEST_CASE(the_view_is_a_hint_and_no_part_of_the_answer) {
  ClientRig rig;
  rig.submit();
  Reply first = ClientRig::reply(1), second = ClientRig::reply(2);
  first.view = ViewNumber(9);
  second.view = ViewNumber(2);
  rig.hear(first);
  rig.hear(second);
  BOOST_REQUIRE(rig.concluded());
  BOOST_TEST((rig.outcomes[0].view == ViewNumber(2)));  // one liar alone cannot raise it
  rig.transport.sent.clear();
  rig.submit(4);
  BOOST_TEST(rig.transport.receivers() == "2 ");
}

BOOST_DATA_TEST_CASE(expired_and_reused_numbers_are_outcomes, boost::unit_test::data::make({1, 2}), status) {
  ClientRig rig;
  rig.submit();
  for (const std::uint32_t id : {0u, 1u}) {
    Reply reply = ClientRig::reply(id);
    reply.status = static_cast<ReplyStatus>(status);
    reply.sequence = SequenceNumber(status == 1 ? 0 : 17);
    reply.results.clear();
    rig.hear(reply);
  }
  BOOST_REQUIRE(rig.concluded());
  BOOST_TEST((rig.outcomes[0].status == static_cast<ReplyStatus>(status)));
}

BOOST_AUTO_TEST_CASE(the_same_bytes_go_to_all_after_a_pause_that_grows) {
  ClientRig rig;
  rig.submit(3, 60s);
  const Bytes frame = rig.transport.sent.at(0).second;
  std::vector<std::int64_t> sent_at_ms;
  for (int ms = 1; ms <= 20000; ++ms) {
    rig.transport.sent.clear();
    rig.after(1ms);
    if (rig.transport.sent.empty()) continue;
    sent_at_ms.push_back(ms);
    BOOST_TEST(rig.transport.receivers() == "0 1 2 3 ");
    for (const auto& [to, again] : rig.transport.sent) BOOST_TEST((again == frame));
  }
  // 250 ms, doubled up to 4 s.
  const std::vector<std::int64_t> expected = {250, 750, 1750, 3750, 7750, 11750, 15750, 19750};
  BOOST_TEST(sent_at_ms == expected, boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(a_request_waits_while_lower_numbers_are_answered_but_not_for_ever) {
  ClientRig rig;
  for (std::uint64_t number = 1; number <= 30; ++number) rig.submit(number);
  rig.transport.sent.clear();
  for (std::uint64_t number = 1; number <= 24; ++number) {
    rig.after(20ms);
    for (const std::uint32_t from : {0, 1}) rig.hear(ClientRig::reply(from, number));
  }
  BOOST_TEST(rig.transport.sent.empty());
  rig.after(20ms);
  BOOST_TEST(rig.transport.sent.size() == 6u * 4);
}

BOOST_AUTO_TEST_CASE(the_deadline_gives_an_outcome_without_a_status) {
  ClientRig rig;
  rig.submit(3, 900ms);
  rig.hear(ClientRig::reply(1));
  rig.after(899ms);
  BOOST_TEST(!rig.concluded());
  rig.after(1ms);
  BOOST_REQUIRE(rig.concluded());
  const Outcome& outcome = rig.outcomes[0];
  BOOST_TEST((outcome.number == RequestNumber(3)));
  BOOST_TEST(!outcome.status.has_value());
  BOOST_TEST(outcome.results.empty());
  BOOST_TEST(outcome.replicas.empty());
  BOOST_TEST(outcome.latency.count() == 900000);
  BOOST_TEST(rig.client.outstanding() == 0u);
  rig.transport.sent.clear();
  rig.hear(ClientRig::reply(2));  // too late
  rig.after(10s);
  BOOST_TEST(rig.outcomes.size() == 1u);
  BOOST_TEST(rig.transport.receivers() == "");
}

BOOST_AUTO_TEST_CASE(requests_conclude_apart_in_any_order) {
  ClientRig rig;
  rig.submit(3);
  rig.submit(4, 1s);
  rig.submit(5);
  BOOST_TEST(rig.client.outstanding() == 3u);
  rig.hear(ClientRig::reply(0, 5));
  rig.hear(ClientRig::reply(0, 3));
  BOOST_TEST(!rig.concluded());
  rig.hear(ClientRig::reply(1, 5));
  rig.after(1s);
  rig.hear(ClientRig::reply(1, 3));
  BOOST_REQUIRE(rig.outcomes.size() == 3u);
  BOOST_TEST((rig.outcomes[0].number == RequestNumber(5)));
  BOOST_TEST((rig.outcomes[1].number == RequestNumber(4) && !rig.outcomes[1].status));
  BOOST_TEST((rig.outcomes[2].number == RequestNumber(3)));
}

// A client sends its next batch from within the answer to the last.
BOOST_AUTO_TEST_CASE(an_outcome_may_submit_the_next_request) {
  ClientRig rig;
  int answered = 0;
  const auto next = [&](const Outcome&) {
    ++answered;
    rig.submit(4);
  };
  rig.client.submit(RequestNumber(3), kCommands, rig.now, 30s, next);
  rig.hear(ClientRig::reply(0));
  rig.hear(ClientRig::reply(1));
  BOOST_TEST(answered == 1);
  BOOST_TEST(rig.client.outstanding() == 1u);
  rig.client.submit(RequestNumber(6), kCommands, rig.now, 1s, [&](const Outcome&) { rig.submit(7); });
  rig.after(1s);
  BOOST_TEST(rig.client.outstanding() == 2u);
}

// Which replicas the client asked to be silent, and which to answer, in its last round: "silence 2 3, answers 0 1".
std::string told(const ClientRig& rig) {
  std::string silence, answers;
  for (const auto& [to, frame] : rig.transport.sent) {
    const auto decoded = decode_client_frame(frame);
    const auto* query = decoded ? std::get_if<StatusQuery>(&*decoded) : nullptr;
    if (query != nullptr) (query->silence ? silence : answers) += " " + std::to_string(to);
  }
  return "silence" + silence + ", answers" + answers;
}

// Completes requests, each answered by all replicas, until the client asks some replicas to be silent.
void settle(ClientRig& rig, std::uint64_t first) {
  for (std::uint64_t number = first; number < first + ReplierSelector::kFirstTrial + 1; ++number) {
    rig.transport.sent.clear();
    rig.submit(number);
    rig.now += 4ms;
    for (const std::uint32_t id : {0u, 1u, 2u, 3u}) rig.hear(ClientRig::reply(id, number));
    if (told(rig) != "silence, answers") return;
  }
}

// Replica 0 is the primary, which gets the request directly.
BOOST_AUTO_TEST_CASE(a_client_that_knows_the_replicas_asks_some_for_silence) {
  ClientRig rig;
  settle(rig, 1);
  BOOST_TEST(told(rig) == "silence 0 2 3, answers 1");
  rig.transport.sent.clear();
  rig.submit(100);
  BOOST_TEST(rig.transport.receivers() == "0 ");
}

// The chosen replica may be the farthest one.
BOOST_AUTO_TEST_CASE(a_client_far_from_the_replicas_lets_all_of_them_answer) {
  ClientRig rig;
  settle(rig, 1);
  const auto sent = std::chrono::duration_cast<std::chrono::microseconds>((rig.now - 80ms).time_since_epoch());
  for (const std::uint32_t id : {0u, 1u, 2u, 3u})
    rig.hear(id, encode_frame(Echo{static_cast<std::uint64_t>(sent.count()), true}));
  settle(rig, 100);
  BOOST_TEST(told(rig) == "silence, answers 0 1 2 3");
  settle(rig, 200);
  settle(rig, 300);  // the second trial is twice as long as the first
  BOOST_TEST(told(rig) == "silence, answers");
}

BOOST_AUTO_TEST_CASE(answers_that_disagree_make_it_ask_everybody_at_once) {
  ClientRig rig;
  settle(rig, 1);
  rig.transport.sent.clear();
  rig.submit(100);
  rig.transport.sent.clear();
  Reply forgery = ClientRig::reply(1, 100);
  forgery.sequence = forgery.sequence.next();
  rig.hear(ClientRig::reply(0, 100));
  BOOST_TEST(rig.transport.sent.empty());
  rig.hear(forgery);
  BOOST_TEST(told(rig) == "silence, answers 0 1 2 3");
  BOOST_TEST(rig.transport.receivers() == "0 1 2 3 0 1 2 3 ");  // and the request itself
  rig.hear(ClientRig::reply(3, 100));
  BOOST_TEST(rig.client.outstanding() == 0u);
  // A replica that lied is not chosen again.
  settle(rig, 200);
  settle(rig, 300);
  BOOST_TEST(told(rig) == "silence 0 1 3, answers 2");
}

BOOST_AUTO_TEST_CASE(an_answer_that_is_late_for_this_group_makes_it_ask_everybody) {
  ClientRig rig;
  settle(rig, 1);
  rig.submit(100);
  rig.hear(ClientRig::reply(0, 100));
  rig.transport.sent.clear();
  rig.after(49ms);
  BOOST_TEST(rig.transport.sent.empty());
  rig.after(1ms);  // an outcome takes 4 ms here, and usually all four answer
  BOOST_TEST(told(rig) == "silence, answers 0 1 2 3");
  rig.hear(ClientRig::reply(2, 100));
  BOOST_TEST(rig.client.outstanding() == 0u);
  settle(rig, 200);
  settle(rig, 300);
  BOOST_TEST(told(rig) == "silence 0 1 3, answers 2");  // 1 was silent
}

// A liar may answer just before everybody would be asked, and make each outcome take that long.
BOOST_AUTO_TEST_CASE(a_replica_that_is_often_late_is_no_longer_chosen) {
  ClientRig rig;
  settle(rig, 1);
  rig.transport.sent.clear();
  std::uint64_t number = 100;
  for (; rig.transport.sent.size() == number - 100; ++number) {
    rig.submit(number);
    rig.after(4ms);
    rig.hear(ClientRig::reply(0, number));
    rig.after(45ms);  // nothing is resent: the late answers did not change the usual latency
    rig.hear(ClientRig::reply(1, number));
  }
  BOOST_TEST(number == 107u);
  rig.transport.sent.clear();
  settle(rig, 200);
  settle(rig, 300);
  BOOST_TEST(told(rig) == "silence 0 1 3, answers 2");
}

// Each answer arrives `after` the client resent its request to all replicas.
void answer_late(ClientRig& rig, std::chrono::milliseconds after, std::uint64_t requests) {
  settle(rig, 1);
  for (std::uint64_t number = 100; number < 100 + requests; ++number) {
    rig.submit(number);
    rig.after(50ms);  // an outcome takes 4 ms here
    rig.after(after);
    for (const std::uint32_t id : {0u, 1u, 2u, 3u}) rig.hear(ClientRig::reply(id, number));
  }
}

std::string told_of(ClientRig& rig, std::initializer_list<std::uint64_t> numbers) {
  rig.transport.sent.clear();
  for (const std::uint64_t number : numbers) rig.submit(number);
  return rig.transport.receivers();
}

// Sending every request to all replicas makes a busy group busier.
BOOST_AUTO_TEST_CASE(where_the_answer_was_about_to_come_all_are_told_needlessly) {
  ClientRig needless, needed;
  answer_late(needless, 0ms, 100);
  BOOST_TEST(told_of(needless, {200}) == "0 ");
  answer_late(needed, 4ms, 100);
  BOOST_TEST(told_of(needed, {200}) == "0 1 2 3 ");
}

// If every backup got every request, all would relay the same ones, and their limit would be the group's.
BOOST_AUTO_TEST_CASE(backups_take_turns_when_the_primary_is_not_enough) {
  for (const auto& [n, expected] : {std::pair{4u, "0 3 0 1 0 2 "}, {7u, "0 6 1 0 1 2 0 2 3 "}}) {
    ClientRig rig(n);
    answer_late(rig, 4ms, 5);
    std::uint64_t number = 200;
    while (number < 200 + 2 * RouteSelector::kCounted) rig.submit(number++);
    while (number < 280 && told_of(rig, {number}).size() < 2 * n) ++number;  // up to one that goes to all
    BOOST_TEST(told_of(rig, {299, 300, 301}) == expected);
  }
}

BOOST_AUTO_TEST_CASE(announce_asks_all_and_learns_the_view) {
  ClientRig rig;
  rig.client.announce();
  BOOST_TEST(rig.transport.receivers() == "0 1 2 3 ");
  for (const auto& [to, frame] : rig.transport.sent) {
    const auto asked = decode_client_frame(frame);
    BOOST_REQUIRE(asked.has_value());
    const auto* query = std::get_if<StatusQuery>(&*asked);
    BOOST_REQUIRE(query != nullptr);
    BOOST_TEST(!query->with_state_digest);  // it would cost each replica a Merkle update per client
  }
  StatusReport report;
  report.engine = "pbft";
  report.role = "backup";
  report.view = ViewNumber(6);
  report.replica = ReplicaId(3);
  rig.hear(2, encode_frame(report));  // another replica's report
  rig.hear(3, encode_frame(report));
  rig.transport.sent.clear();
  rig.submit();
  BOOST_TEST(rig.transport.receivers() == "0 ");  // one replica alone is not believed
  report.replica = ReplicaId(2);
  rig.hear(2, encode_frame(report));
  rig.transport.sent.clear();
  rig.submit(4);
  BOOST_TEST(rig.transport.receivers() == "2 ");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::client_test
