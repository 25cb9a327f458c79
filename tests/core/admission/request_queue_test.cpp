// Which request is proposed next, and which is refused or dropped when there is no room.
#include "core/admission/request_queue.hpp"

#include <fmt/format.h>
#include <boost/test/unit_test.hpp>

#include "breakwater/state_machine.hpp"
#include "crypto/batch.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::request_queue_test {
namespace {

constexpr std::uint64_t kWindow = kCreditWindow / kMinRequestWork;  // in empty requests
constexpr std::size_t kLargest = kMaxRequestBodyBytes;

RequestPtr request(std::uint32_t client, std::uint64_t number, std::size_t bytes = 0) {
  return std::make_shared<const Request>(Request{ClientId(client), RequestNumber(number), Bytes(bytes), {}, {}});
}
RequestKey key(std::uint32_t client, std::uint64_t number) { return {ClientId(client), RequestNumber(number)}; }
std::uint64_t in_session(std::uint16_t session, std::uint64_t position) {
  return number_in(SessionId(session), position).value;
}

// Offers a request as an engine does. Returns whether the queue took it.
bool offer(RequestQueue& queue, const RequestPtr& r) {
  if (queue.refusal(*r)) return false;
  queue.add(r);
  return true;
}
// Returns how many requests the queue took.
std::uint64_t flood(RequestQueue& queue, std::uint32_t client, std::size_t bytes = 0) {
  std::uint64_t taken = 0;
  while (offer(queue, request(client, taken + 1, bytes))) ++taken;
  return taken;
}
std::string order_of(const std::vector<RequestPtr>& batch) {
  std::string order;
  for (const RequestPtr& r : batch) order += fmt::format("{}/{} ", r->client.value, r->number.value);
  return order;
}

BOOST_AUTO_TEST_SUITE(request_queue)

BOOST_AUTO_TEST_CASE(clients_take_turns_each_in_the_order_of_arrival) {
  RequestQueue queue;
  for (std::uint64_t n = 9; n > 0; --n) offer(queue, request(1, n));
  offer(queue, request(2, 5));
  offer(queue, request(3, 7));
  BOOST_TEST(queue.refusal(*request(3, 7, 10)) == RejectReason::already_pending);
  BOOST_TEST(order_of(queue.take_batch(4)) == "1/9 2/5 3/7 1/8 ");
  offer(queue, request(2, 6));
  BOOST_TEST(order_of(queue.take_batch(2)) == "2/6 1/7 ");
  BOOST_TEST(queue.unproposed() == 6u);
}

BOOST_AUTO_TEST_CASE(work_is_shared_and_not_requests) {
  RequestQueue queue;
  flood(queue, 1, kMinRequestWork);
  flood(queue, 2);
  int of_first = 0;
  for (int turn = 0; turn < 48; ++turn) of_first += queue.take_batch(1).at(0)->client == ClientId(1) ? 1 : 0;
  BOOST_TEST(of_first == 16);
}

BOOST_AUTO_TEST_CASE(a_client_pays_for_its_lists_with_its_next_request) {
  RequestQueue queue;
  flood(queue, 1);
  flood(queue, 2);
  Execution listed;
  listed.extra_work[ClientId(1)] = kMaxExtraWork / 2;
  queue.executed(make_batch(AgreedTime(1), queue.take_batch(2)), listed);
  BOOST_TEST(std::ranges::count(queue.take_batch(66), ClientId(1), &Request::client) == 1);
  BOOST_TEST(std::ranges::count(queue.take_batch(64), ClientId(1), &Request::client) == 32);
}

BOOST_AUTO_TEST_CASE(a_batch_ends_with_the_request_that_reaches_the_limit_of_bytes) {
  RequestQueue queue;
  offer(queue, request(1, 1));
  flood(queue, 2, kLargest);
  BOOST_TEST(order_of(queue.take_batch(64)) == "1/1 2/1 ");
  BOOST_TEST(order_of(queue.take_batch(64)) == "2/2 ");
}

BOOST_AUTO_TEST_CASE(short_commands_fill_a_batch_too) {
  RequestQueue queue;
  const Bytes body = encode_commands(std::vector<Bytes>(kMaxCommandsPerRequest, Bytes(1)));
  for (std::uint64_t n = 1; n <= 64; ++n)
    offer(queue, std::make_shared<const Request>(make_request(ClientId(1), RequestNumber(n), body, {})));
  BOOST_TEST(queue.take_batch(64).size() == 8u);
}

BOOST_AUTO_TEST_CASE(a_proposal_returns_its_credit) {
  for (const auto& [bytes, fit] : {std::pair(std::size_t{0}, kWindow), std::pair(kLargest, std::uint64_t{7})}) {
    RequestQueue queue;
    BOOST_TEST(flood(queue, 1, bytes) == fit);
    BOOST_TEST(queue.refusal(*request(1, 1000, bytes)) == RejectReason::client_window_full);
    queue.take_batch(1);
    BOOST_TEST(offer(queue, request(1, 1000, bytes)));
    BOOST_TEST(!offer(queue, request(1, 1001, bytes)));
  }
}

// The busy session always refills the window first.
BOOST_AUTO_TEST_CASE(a_busy_session_starves_no_other) {
  RequestQueue queue;
  std::uint64_t last = flood(queue, 1);
  BOOST_TEST(offer(queue, request(1, in_session(7, 1))));
  BOOST_TEST(!offer(queue, request(1, in_session(7, 2))));
  for (std::uint64_t turn = 0; turn <= kWindow; ++turn) {
    queue.take_batch(1);
    while (offer(queue, request(1, last + 1))) ++last;
  }
  BOOST_TEST(!queue.is_unproposed(key(1, in_session(7, 1))));
}

BOOST_AUTO_TEST_CASE(all_sessions_together_get_two_windows) {
  RequestQueue queue;
  for (std::uint16_t session = 0; session < 4 * kWindow; ++session) offer(queue, request(1, in_session(session, 1)));
  BOOST_TEST(queue.work() == 2 * kCreditWindow);
}

BOOST_AUTO_TEST_CASE(in_a_full_queue_the_client_that_holds_most_loses_its_newest_requests) {
  RequestQueue queue;
  for (std::uint32_t client = 1; client <= kMaxWaitingWork / kCreditWindow; ++client) flood(queue, client);
  BOOST_REQUIRE(!queue.refusal(*request(99, 1, kLargest)));
  BOOST_TEST(queue.add(request(99, 1, kLargest)) == 65u);
  BOOST_TEST(queue.work() == kMaxWaitingWork);
  BOOST_TEST(queue.holds(key(1, 1)));
  BOOST_TEST(!queue.holds(key(1, kWindow)));
  BOOST_TEST(queue.refusal(*request(1, 1000)) == RejectReason::overloaded);
}

BOOST_AUTO_TEST_CASE(a_proposed_request_is_never_dropped) {
  RequestQueue queue;
  for (std::uint64_t n = 1; offer(queue, request(1, n)); ++n) queue.take_batch(1);
  BOOST_TEST(queue.work() == kMaxWaitingWork);
  BOOST_TEST(queue.refusal(*request(2, 1)) == RejectReason::overloaded);
}

BOOST_AUTO_TEST_CASE(the_next_view_proposes_what_is_not_decided) {
  RequestQueue queue;
  for (const std::uint64_t n : {3u, 1u, 2u}) offer(queue, request(1, n));
  queue.mark_proposed(key(1, 3));
  queue.decided(key(1, 1));
  BOOST_TEST(queue.unproposed() == 1u);
  queue.forget_proposals();
  BOOST_TEST(order_of(queue.undecided()) == "1/2 1/3 ");
  BOOST_TEST(order_of(queue.take_batch(64)) == "1/3 1/2 ");
}

BOOST_AUTO_TEST_CASE(executed_and_spent_numbers_leave_the_queue) {
  RequestQueue queue;
  for (const std::uint64_t n : {1u, 2u, 3u}) {
    offer(queue, request(1, n));
    offer(queue, request(1, in_session(1, n)));
    offer(queue, request(2, n));
  }
  Execution execution;
  execution.spent.emplace_back(ClientId(1), SpentNumbers{{RequestNumber(1)}, 2});
  queue.executed(make_batch(AgreedTime(1), {request(2, 2)}), execution);
  BOOST_TEST(order_of(queue.undecided()) == fmt::format("1/2 1/3 1/{} 2/1 2/3 ", in_session(1, 3)));
  BOOST_TEST(queue.work() == 5 * kMinRequestWork);
  BOOST_TEST(queue.take_batch(64).size() == 5u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::request_queue_test
