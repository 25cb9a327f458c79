// The client accepts an outcome only when f+1 replicas give the same answer.
#include "sdk/client/client_proxy.hpp"

#include <algorithm>
#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "crypto/keys.hpp"
#include "tests/support/assertions.hpp"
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
  BOOST_TEST(request->client == kSelf);
  BOOST_TEST(request->number == RequestNumber(3));
  BOOST_TEST(request->body == encode_commands(kCommands));
  const Statement asked = request_statement(kCluster, *request);
  BOOST_TEST(verify_ed25519(SigningKey::from_seed(Seed{{5}}).public_key(), asked.encode(), request->signature));
  BOOST_TEST(rig.client.outstanding() == 1u);
}

BOOST_DATA_TEST_CASE(long_results_are_acknowledged_once_the_caller_has_them, boost::unit_test::data::make({10, 1000}),
                     bytes) {
  ClientRig rig;
  const auto acknowledged_in = [&](std::uint64_t number) {
    rig.client.submit(RequestNumber(number), kCommands, rig.now, 1s, [](const RequestOutcome&) {});
    return acknowledged_by(*std::get<RequestPtr>(decode_client_frame(rig.transport.sent.back().second).value()));
  };
  const auto hear = [&](std::uint32_t from) {
    Reply reply = ClientRig::reply(from);
    reply.results = Results{Bytes(bytes)};
    rig.hear(reply);
  };
  rig.submit();
  hear(1);
  BOOST_TEST(acknowledged_in(4).empty());
  hear(2);
  BOOST_TEST(acknowledged_in(7) == std::vector(bytes == 1000 ? 1 : 0, RequestNumber(3)));
  BOOST_TEST(acknowledged_in(8).empty());
}

BOOST_AUTO_TEST_CASE(a_weak_quorum_of_equal_replies_concludes_once) {
  ClientRig rig;
  rig.submit();
  rig.now += 7ms;
  rig.hear(ClientRig::reply(2));
  BOOST_TEST(!rig.concluded());
  rig.hear(ClientRig::reply(1));
  BOOST_REQUIRE(rig.concluded());
  const RequestOutcome& outcome = rig.outcomes[0];
  BOOST_TEST(outcome.number == RequestNumber(3));
  BOOST_TEST(outcome.status == ReplyStatus::executed);
  BOOST_TEST(outcome.sequence == SequenceNumber(17));
  BOOST_TEST(outcome.results == ClientRig::reply(0).results);
  BOOST_TEST(names(outcome.replicas) == "1 2 ");
  BOOST_TEST(outcome.latency.count() == 7000);
  BOOST_TEST(rig.client.outstanding() == 0u);
  rig.hear(ClientRig::reply(0));
  rig.hear(ClientRig::reply(3));
  rig.after(60s);
  BOOST_TEST(rig.outcomes.size() == 1u);
}

BOOST_AUTO_TEST_CASE(an_own_execution_concludes_exactly_the_request_that_it_names) {
  ClientRig rig;
  rig.submit();
  const Results results{to_bytes("own"), to_bytes("too")};
  const OwnExecution own{kSelf, RequestNumber(3), ClientRig::make_digest(), SequenceNumber(9), results};
  rig.client.on_execution({ClientId(6), own.number, own.request_digest, own.slot, results}, rig.now);
  rig.client.on_execution({kSelf, RequestNumber(4), own.request_digest, own.slot, results}, rig.now);
  rig.client.on_execution({kSelf, own.number, Digest{}, own.slot, results}, rig.now);
  BOOST_TEST(!rig.concluded());
  rig.client.on_execution(own, rig.now);
  for (const std::uint32_t id : {1u, 2u}) rig.hear(ClientRig::reply(id));
  BOOST_REQUIRE(rig.outcomes.size() == 1u);
  BOOST_TEST(rig.outcomes[0].sequence == own.slot);
  BOOST_TEST(rig.outcomes[0].results == results.list());
  BOOST_TEST(rig.client.outstanding() == 0u);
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
       r.results = Results();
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
    {"another result", [](Reply& r) { r.results = Results{to_bytes("not done"), to_bytes("and done")}; }},
    {"one result fewer", [](Reply& r) { r.results = Results{r.results.list()[0]}; }},
    {"the results in another order", [](Reply& r) { r.results = Results{r.results.list()[1], r.results.list()[0]}; }},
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
  BOOST_TEST(rig.outcomes[0].results == ClientRig::reply(0).results);
  BOOST_TEST(rig.outcomes[0].sequence == SequenceNumber(17));
}

// A replica that changes its answer does not count twice. Only its last answer counts.
BOOST_AUTO_TEST_CASE(only_the_last_reply_of_a_replica_counts) {
  ClientRig rig;
  rig.submit();
  Reply other = ClientRig::reply(0);
  other.results = Results{to_bytes("not done"), to_bytes("and done")};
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
  BOOST_TEST(rig.outcomes[0].view == ViewNumber(2));  // one liar alone cannot raise it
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
    reply.results = Results();
    rig.hear(reply);
  }
  BOOST_REQUIRE(rig.concluded());
  BOOST_TEST(rig.outcomes[0].status == static_cast<ReplyStatus>(status));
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
    for (const auto& [to, again] : rig.transport.sent) BOOST_TEST(again == frame);
  }
  // 500 ms, doubled up to 4 s.
  const std::vector<std::int64_t> expected = {500, 1500, 3500, 7500, 11500, 15500, 19500};
  BOOST_TEST(sent_at_ms == expected);
}

BOOST_AUTO_TEST_CASE(a_long_queue_is_not_late_while_its_oldest_requests_are_answered) {
  ClientRig rig;
  for (std::uint64_t number = 1; number <= 30; ++number) rig.submit(number);
  rig.transport.sent.clear();
  for (std::uint64_t number = 1; number <= 24; ++number) {
    rig.after(400ms);
    for (const std::uint32_t from : {0, 1}) rig.hear(ClientRig::reply(from, number));
  }
  rig.after(400ms);
  for (const std::uint32_t from : {0, 1}) rig.hear(ClientRig::reply(from, 26));  // the primary skips 25
  BOOST_TEST(rig.transport.sent.empty());
  rig.after(400ms);
  BOOST_TEST(rig.transport.sent.size() == 5u * 4);
}

BOOST_AUTO_TEST_CASE(the_deadline_gives_an_outcome_without_a_status) {
  ClientRig rig;
  rig.submit(3, 900ms);
  rig.hear(ClientRig::reply(1));
  rig.after(899ms);
  BOOST_TEST(!rig.concluded());
  rig.after(1ms);
  BOOST_REQUIRE(rig.concluded());
  const RequestOutcome& outcome = rig.outcomes[0];
  BOOST_TEST(outcome.number == RequestNumber(3));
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
  BOOST_TEST(rig.outcomes[0].number == RequestNumber(5));
  BOOST_TEST(rig.outcomes[1].number == RequestNumber(4));
  BOOST_TEST(!rig.outcomes[1].status);
  BOOST_TEST(rig.outcomes[2].number == RequestNumber(3));
}

// A client sends its next batch from within the answer to the last.
BOOST_AUTO_TEST_CASE(an_outcome_may_submit_the_next_request) {
  ClientRig rig;
  int answered = 0;
  const auto next = [&](const RequestOutcome&) {
    ++answered;
    rig.submit(4);
  };
  rig.client.submit(RequestNumber(3), kCommands, rig.now, 30s, next);
  rig.hear(ClientRig::reply(0));
  rig.hear(ClientRig::reply(1));
  BOOST_TEST(answered == 1);
  BOOST_TEST(rig.client.outstanding() == 1u);
  rig.client.submit(RequestNumber(6), kCommands, rig.now, 1s, [&](const RequestOutcome&) { rig.submit(7); });
  rig.after(1s);
  BOOST_TEST(rig.client.outstanding() == 2u);
}

std::string receivers_of(ClientRig& rig, std::uint64_t number) {
  rig.transport.sent.clear();
  rig.submit(number);
  return rig.transport.receivers();
}

// Submits a request, lets `latency` pass, and answers it. Returns who has got it meanwhile.
std::string call_that_takes(ClientRig& rig, std::chrono::milliseconds latency) {
  const std::uint64_t number = rig.outcomes.size() + 1;
  receivers_of(rig, number);
  for (auto left = latency; left > 0ms; left -= 10ms) rig.after(10ms);
  for (const std::uint32_t from : {1, 2}) rig.hear(ClientRig::reply(from, number));
  return rig.transport.receivers();
}

BOOST_AUTO_TEST_CASE(a_pause_leaves_no_broadcasts_behind) {
  ClientRig rig;
  for (int pause = 0; pause < 3; ++pause) {
    for (int call = 0; call < 20; ++call) BOOST_TEST(call_that_takes(rig, 10ms) == "0 ");
    BOOST_TEST(call_that_takes(rig, 700ms) == "0 0 1 2 3 ");
  }
}

BOOST_AUTO_TEST_CASE(a_primary_that_only_backups_reach_costs_few_timeouts) {
  ClientRig rig;
  const auto end = rig.now + 60s;
  for (std::uint64_t number = 1; rig.now < end; ++number) {
    receivers_of(rig, number);
    while (rig.transport.sent.size() == 1) rig.after(10ms);
    rig.after(10ms);
    for (const std::uint32_t from : {1, 2}) rig.hear(ClientRig::reply(from, number));
  }
  BOOST_TEST(rig.outcomes.size() > 5400u);  // of 6,000 without a timeout
}

BOOST_AUTO_TEST_CASE(the_timer_of_a_quiet_client_does_not_learn_from_its_own_timeouts) {
  ClientRig rig;
  int late = 0;
  for (std::uint64_t number = 1; number <= 40; ++number) {
    if (receivers_of(rig, number) == "0 ") {
      ++late;
      rig.after(RetransmissionTimer::kMinTimeout);
      BOOST_TEST(rig.transport.receivers() == "0 0 1 2 3 ");
    }
    rig.after(10ms);
    for (const std::uint32_t from : {1, 2}) rig.hear(ClientRig::reply(from, number));
    rig.after(60s);
  }
  BOOST_TEST(late == 3);
}

BOOST_AUTO_TEST_CASE(while_a_request_is_late_new_ones_go_to_all_until_the_view_changes) {
  ClientRig rig;
  rig.submit(3);
  rig.after(500ms);
  BOOST_TEST(receivers_of(rig, 4) == "0 1 2 3 ");
  const auto answers_in_view_1 = [&](std::uint32_t from) {
    Reply reply = ClientRig::reply(from, 4);
    reply.view = ViewNumber(1);
    rig.hear(reply);
  };
  answers_in_view_1(3);
  BOOST_TEST(receivers_of(rig, 5) == "0 1 2 3 ");  // one replica alone is not believed
  answers_in_view_1(2);
  BOOST_TEST(receivers_of(rig, 6) == "1 ");
}

// Otherwise the backups would never hear of this caller's requests, and a dead primary would stay.
BOOST_AUTO_TEST_CASE(the_timer_outlives_requests_that_are_given_up_early) {
  ClientRig rig;
  for (std::uint64_t number = 1; number <= 2; ++number) {
    rig.submit(number, 200ms);
    rig.after(200ms);
  }
  BOOST_TEST(receivers_of(rig, 3) == "0 ");
  rig.after(100ms);
  BOOST_TEST(rig.transport.receivers() == "0 0 1 2 3 ");
}

BOOST_AUTO_TEST_CASE(the_timer_follows_the_latency_up_to_a_bound) {
  ClientRig rig;
  for (int call = 0; call < 3; ++call) call_that_takes(rig, 900ms);
  for (auto latency = 900ms; latency < RetransmissionTimer::kMaxFirstTimeout; latency += 50ms)
    BOOST_TEST(call_that_takes(rig, latency) == "0 ");
  BOOST_TEST(call_that_takes(rig, RetransmissionTimer::kMaxFirstTimeout) == "0 0 1 2 3 ");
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
  report.role = ReplicaRole::backup;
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
