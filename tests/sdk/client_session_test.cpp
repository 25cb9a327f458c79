// A session numbers its requests. Numbers are above those that the group has seen, never repeat, and stay in the
// window.
#include "sdk/client/session.hpp"

#include <boost/test/unit_test.hpp>
#include <fstream>

#include "core/sessions/sessions.hpp"
#include "sdk/client/private_numbers.hpp"
#include "sdk/client/request_numbers.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/client_rig.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::client_session_test {
namespace {

using namespace std::chrono_literals;
using testing::ClientRig;
using testing::kCommands;

struct SessionRig : ClientRig {
  explicit SessionRig(NumberSource* source = nullptr) : session(client, source != nullptr ? *source : numbers) {}

  void ask(ClientProxy::Clock::duration timeout = 30s) {
    session.submit(kCommands, now, timeout, [this](const RequestOutcome& o) { outcomes.push_back(o); });
    drive();
  }
  void drive() {
    BOOST_REQUIRE(session.drive(now).has_value());
    client.drive(now);
  }
  // Each replica tells the highest number of this client that it has executed.
  void report(const std::vector<std::uint64_t>& last_requests) {
    for (std::uint32_t id = 0; id < last_requests.size(); ++id) {
      StatusReport report;
      report.replica = ReplicaId(id);
      report.last_request = RequestNumber(last_requests[id]);
      ClientRig::hear(id, encode_frame(report));
    }
    drive();
  }
  void answer(std::uint64_t number, ReplyStatus status = ReplyStatus::executed) {
    for (const std::uint32_t id : {1u, 2u}) {
      Reply reply = ClientRig::reply(id, number);
      reply.status = status;
      if (status != ReplyStatus::executed) reply.results = Results();
      hear(reply);
    }
    drive();
  }
  // The numbers of the requests that were sent since the last call, each once.
  std::vector<std::uint64_t> sent() {
    std::vector<std::uint64_t> found;
    for (const auto& [to, frame] : std::exchange(transport.sent, {})) {
      const auto decoded = decode_client_frame(frame);
      const auto* request = decoded ? std::get_if<RequestPtr>(&*decoded) : nullptr;
      if (request != nullptr) found.push_back((*request)->number.value);
    }
    return found;
  }

  testing::Scratch scratch;
  RequestNumbers numbers{scratch.path(), 1};
  ClientSession session;
};

using Numbers = std::vector<std::uint64_t>;

BOOST_AUTO_TEST_SUITE(client_session)

BOOST_AUTO_TEST_CASE(large_requests_wait_for_credit) {
  SessionRig rig;
  const std::vector<Bytes> commands(15, Bytes(kMaxCommandBytes));
  for (int i = 0; i < 10; ++i) rig.session.submit(commands, rig.now, i == 0 ? 1ms : 30s, [](const RequestOutcome&) {});
  rig.drive();
  rig.report({0, 0, 0});
  BOOST_TEST(rig.sent() == (Numbers{1, 2, 3, 4, 5, 6, 7, 8}));
  rig.now += 2ms;
  rig.drive();  // the first request is given up
  rig.drive();
  BOOST_TEST(rig.sent() == Numbers{9});
}

BOOST_AUTO_TEST_CASE(latency_counts_from_the_call) {
  SessionRig rig;
  rig.ask();
  rig.now += 4ms;  // the request waits for its number
  rig.report({0, 0, 0});
  rig.now += 3ms;
  rig.answer(1);
  BOOST_TEST(rig.outcomes.at(0).latency.count() == 7000);
}

// A single liar can neither push the counter up nor keep it down.
BOOST_AUTO_TEST_CASE(the_first_number_is_above_what_a_weak_quorum_has_executed) {
  SessionRig rig;
  rig.ask();
  BOOST_TEST(rig.transport.receivers() == "0 1 2 3 ");
  rig.report({12, 10});
  BOOST_TEST(rig.sent() == Numbers{});
  rig.report({12, 10, 1'000'000'000});
  BOOST_TEST(rig.sent() == Numbers{13});
  rig.ask();
  BOOST_TEST(rig.sent() == Numbers{14});  // asked once
}

BOOST_AUTO_TEST_CASE(a_question_that_was_lost_is_asked_again) {
  SessionRig rig;
  rig.ask();
  rig.transport.sent.clear();
  rig.now += 249ms;
  rig.drive();
  BOOST_TEST(rig.transport.receivers() == "");
  rig.now += 1ms;
  rig.drive();
  BOOST_TEST(rig.transport.receivers() == "0 1 2 3 ");
}

// Another request had used that number, so this request has not run.
BOOST_AUTO_TEST_CASE(a_request_whose_number_was_used_gets_the_next_one) {
  SessionRig rig;
  rig.ask();
  rig.report({0, 0, 0, 0});
  BOOST_TEST(rig.sent() == Numbers{1});
  rig.answer(1, ReplyStatus::number_reused);
  BOOST_TEST(!rig.concluded());
  BOOST_TEST(rig.sent() == Numbers{});
  rig.report({7, 7, 7, 7});
  BOOST_TEST(rig.sent() == Numbers{8});
  rig.answer(8);
  BOOST_REQUIRE(rig.concluded());
  BOOST_TEST(rig.outcomes[0].status == ReplyStatus::executed);
  BOOST_TEST(rig.outcomes.size() == 1u);
  BOOST_TEST(rig.session.outstanding() == 0u);
}

// The request may have run. Only its caller can find out.
BOOST_AUTO_TEST_CASE(an_expired_request_is_not_sent_again) {
  SessionRig rig;
  rig.ask();
  rig.report({0, 0, 0, 0});
  rig.answer(1, ReplyStatus::expired);
  BOOST_REQUIRE(rig.concluded());
  BOOST_TEST(rig.outcomes[0].status == ReplyStatus::expired);
  rig.sent();
  rig.ask();
  BOOST_TEST(rig.sent() == Numbers{});
  rig.report({4000, 4000, 4000, 4000});
  BOOST_TEST(rig.sent() == Numbers{4001});
}

// A primary answers everything but the first request: the client waits, and the group's timers run for that one.
BOOST_AUTO_TEST_CASE(the_oldest_request_stays_in_the_window) {
  SessionRig rig;
  for (std::uint64_t i = 0; i < 2 * kSessionWindow; ++i) rig.ask(60s);
  rig.report({0, 0, 0, 0});
  BOOST_TEST(rig.sent().size() == kSessionWindow);
  for (std::uint64_t number = 2; number <= kSessionWindow; ++number) rig.answer(number);
  BOOST_TEST(rig.sent() == Numbers{});
  rig.answer(1);
  BOOST_TEST(rig.sent().size() == kSessionWindow);
  BOOST_TEST(rig.outcomes.size() == kSessionWindow);
}

BOOST_AUTO_TEST_CASE(what_was_never_sent_is_told_apart) {
  SessionRig rig;
  rig.ask(1s);
  rig.now += 1s;
  rig.drive();
  BOOST_REQUIRE(rig.concluded());
  BOOST_TEST(!rig.outcomes[0].status.has_value());
  BOOST_TEST(rig.outcomes[0].number.value == 0u);
  BOOST_TEST(rig.sent() == Numbers{});
  BOOST_TEST(rig.session.outstanding() == 0u);
}

BOOST_AUTO_TEST_CASE(with_a_damaged_counter_nothing_is_sent) {
  SessionRig rig;
  rig.ask();
  rig.report({0, 0, 0, 0});
  rig.sent();
  std::ofstream(rig.scratch.path() / "counter") << "x\n";
  rig.session.submit(kCommands, rig.now, 30s, [&](const RequestOutcome& o) { rig.outcomes.push_back(o); });
  BOOST_TEST(!rig.session.drive(rig.now).has_value());
  BOOST_REQUIRE(rig.outcomes.size() == 1u);
  BOOST_TEST(rig.outcomes[0].number.value == 0u);
  BOOST_TEST(rig.sent() == Numbers{});
}

BOOST_AUTO_TEST_CASE(a_process_that_meets_another_in_its_session_moves_to_a_new_one) {
  PrivateNumbers numbers([draws = std::uint64_t{0}]() mutable { return draws++; });
  SessionRig rig(&numbers);
  const auto asked_for = [&] {
    return std::get<StatusQuery>(decode_client_frame(rig.transport.sent.back().second).value()).session.value().value;
  };
  const auto in = [](std::uint16_t session, std::uint64_t position) {
    return number_in(SessionId(session), position).value;
  };
  rig.ask();
  rig.ask();
  BOOST_TEST(asked_for() == 1);
  rig.report({40, 40, 40, 40});
  BOOST_TEST(rig.sent() == (Numbers{in(1, 41), in(1, 42)}));
  rig.answer(in(1, 41), ReplyStatus::number_reused);
  rig.answer(in(1, 42), ReplyStatus::number_reused);
  BOOST_TEST(asked_for() == 2);
  rig.report({900, 900, 900, 900});
  BOOST_TEST(rig.sent() == (Numbers{in(2, 901), in(2, 902)}));
  BOOST_TEST(!rig.concluded());
}

BOOST_AUTO_TEST_CASE(private_numbers_stay_in_their_window_and_their_session) {
  PrivateNumbers numbers([] { return UINT64_MAX; });
  BOOST_TEST(numbers.session() != kSharedSession);
  const RequestNumber oldest = numbers.take(RequestNumber(0)).value().value();
  BOOST_TEST(!numbers.take(RequestNumber(kSessionWindow)).value().has_value());
  BOOST_TEST(position_of(numbers.take(RequestNumber(kSessionWindow - 1)).value().value()) == kSessionWindow);
  BOOST_TEST(!numbers.take(RequestNumber(0)).value().has_value());
  numbers.release(oldest);
  BOOST_TEST(position_of(numbers.take(RequestNumber(0)).value().value()) == kSessionWindow + 1);
  BOOST_TEST(!numbers.take(RequestNumber(kMaxPosition)).has_value());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::client_session_test
