// Which request is proposed next, which is evicted from a full queue, and from when a primary's delay is counted.
#include "core/admission/request_queue.hpp"

#include <fmt/format.h>
#include <boost/test/unit_test.hpp>

namespace breakwater::request_queue_test {
namespace {

constexpr std::uint64_t kTimeout = 100;

RequestPtr request(std::uint32_t client, std::uint64_t number, std::size_t bytes = 10) {
  return std::make_shared<const Request>(Request{ClientId(client), RequestNumber(number), Bytes(bytes), {}, {}});
}
RequestQueue::Key key(std::uint32_t client, std::uint64_t number) { return {ClientId(client), RequestNumber(number)}; }

// Offers a request as an engine does. Returns the first evicted request, if any.
RequestPtr offer(RequestQueue& queue, const RequestPtr& r) {
  if (queue.refusal(*r)) return r;
  const std::vector<RequestPtr> displaced = queue.add(r);
  return displaced.empty() ? nullptr : displaced.front();
}
void fill_windows(RequestQueue& queue, std::uint32_t clients) {
  for (std::uint32_t c = 1; c <= clients; ++c) {
    for (std::uint64_t n = 1; n <= kSessionWindow; ++n) BOOST_REQUIRE(!offer(queue, request(c, n)));
  }
}
std::string order_of(const std::vector<RequestPtr>& batch) {
  std::string order;
  for (const RequestPtr& r : batch) order += fmt::format("{}/{} ", r->client.value, r->number.value);
  return order;
}

BOOST_AUTO_TEST_SUITE(request_queue)

BOOST_AUTO_TEST_CASE(clients_take_turns_with_their_lowest_numbers) {
  RequestQueue queue;
  for (std::uint64_t n = 9; n > 0; --n) offer(queue, request(1, n));
  offer(queue, request(2, 5));
  offer(queue, request(3, 7));
  BOOST_TEST(order_of(queue.take_batch({4, kMaxBatchBytes})) == "1/1 2/5 3/7 1/2 ");
  offer(queue, request(2, 6));
  BOOST_TEST(order_of(queue.take_batch({2, kMaxBatchBytes})) == "2/6 1/3 ");
  BOOST_TEST(queue.unproposed() == 6u);
  queue.forget_proposals();
  BOOST_TEST(queue.unproposed() == 12u);
}

BOOST_AUTO_TEST_CASE(a_batch_takes_at_least_one_request) {
  RequestQueue queue;
  offer(queue, request(1, 1, 1000));
  offer(queue, request(2, 1, 1000));
  BOOST_TEST(queue.take_batch({10, 500}).size() == 1u);
  BOOST_TEST(queue.take_batch({10, 500}).size() == 1u);
  BOOST_TEST(queue.take_batch({10, 500}).empty());
}

// A client is charged by work, so large requests count for more.
BOOST_AUTO_TEST_CASE(work_is_shared_and_not_requests) {
  RequestQueue queue;
  for (std::uint64_t n = 1; n <= 100; ++n) {
    offer(queue, request(1, n, kMinRequestWork));
    offer(queue, request(2, n));
  }
  const auto batch = queue.take_batch({50, kMaxBatchBytes});
  const auto large = std::ranges::count(batch, ClientId(1), [](const RequestPtr& r) { return r->client; });
  BOOST_TEST(large == 17);
}

BOOST_AUTO_TEST_CASE(a_small_client_may_be_first_and_loses_no_turn_by_it) {
  constexpr std::uint64_t kBusyClientsWork = 64, kSmallClientWork = 19;  // small ones
  RequestQueue queue;
  for (std::uint64_t n = 1; n <= kBusyClientsWork; ++n) {
    BOOST_TEST(!queue.has_busy_clients());
    offer(queue, request(1, n));
  }
  BOOST_TEST(queue.has_busy_clients());
  for (std::uint64_t n = 1; n <= 4; ++n) offer(queue, request(2, n));
  offer(queue, request(3, 1));
  BOOST_TEST(queue.unproposed_of_small_clients() == 5u);
  BOOST_TEST((!queue.is_small_client(ClientId(1)) && queue.is_small_client(ClientId(2)) &&
              queue.is_small_client(ClientId(3))));
  BOOST_TEST(order_of(queue.take_batch({6, kMaxBatchBytes, 4})) == "2/1 3/1 2/2 2/3 1/1 2/4 ");
  offer(queue, request(2, 5));
  BOOST_TEST(order_of(queue.take_batch({2, kMaxBatchBytes, 2})).starts_with("2/5 "));
  // A client counts as having few requests only after a while, because its whole window may be answered at once.
  for (std::uint64_t n = 1; n + kSmallClientWork <= kBusyClientsWork; ++n) queue.executed(key(1, n));
  BOOST_TEST((!queue.is_small_client(ClientId(1)) && !queue.has_busy_clients()));
  const std::size_t of_others = queue.unproposed_of_small_clients();
  for (int batch = 0; batch < 16; ++batch) queue.take_batch({0, 0});
  BOOST_TEST((queue.is_small_client(ClientId(1)) && queue.unproposed_of_small_clients() > of_others));
  queue.forget_proposals();
  BOOST_TEST(queue.unproposed_of_small_clients() == queue.size());
}

// Eight clients have one small request each. That leaves 24 of 32 places, or the work of 24 small requests.
BOOST_AUTO_TEST_CASE(beside_small_clients_larger_requests_pay_for_their_bytes) {
  RequestQueue queue;
  for (std::uint64_t n = 1; n <= 100; ++n) offer(queue, request(1, n, 8'000));
  const RequestQueue::BatchLimits limits{.requests = 32, .bytes = kMaxBatchBytes, .reserved_for_small_clients = 16};
  for (std::uint64_t round = 1; round <= 5; ++round) {
    for (std::uint32_t client = 2; client < 10; ++client) offer(queue, request(client, round));
    BOOST_TEST(queue.take_batch(limits).size() == 8u + 10u);
  }
}

// This holds however many requests other clients have, and however often one of them sends large requests.
BOOST_AUTO_TEST_CASE(large_requests_have_turns_of_their_own) {
  RequestQueue queue;
  for (std::uint64_t n = 1; n <= 30; ++n) {
    offer(queue, request(1, n, 240'000));
    offer(queue, request(2, n, 90'000));
    offer(queue, request(3, n));
  }
  BOOST_TEST(queue.unproposed_large() == 60u);
  RequestQueue::BatchLimits limits{.requests = 4, .bytes = 256 * 1024};
  BOOST_TEST(order_of(queue.take_batch(limits)) == "3/1 3/2 3/3 1/1 ");  // the next one would not fit
  limits.is_cooldown = true;
  BOOST_TEST(order_of(queue.take_batch(limits)) == "3/4 3/5 3/6 3/7 ");
  limits.is_cooldown = false;
  BOOST_TEST(order_of(queue.take_batch(limits)) == "3/8 3/9 3/10 2/1 ");
  limits.requests = 1;
  std::string one_at_a_time;
  for (int i = 0; i < 4; ++i) one_at_a_time += order_of(queue.take_batch(limits));
  BOOST_TEST(one_at_a_time == "3/11 2/2 3/12 2/3 ");
}

// A request's cost is not known in advance. So a costly client stays in that queue until it has been cheap for a while.
BOOST_AUTO_TEST_CASE(a_client_with_slow_commands_is_queued_with_large_requests) {
  constexpr std::uint64_t kListing = 50 * kMinRequestWork;
  RequestQueue queue;
  queue.took(ClientId(1), kListing);
  for (std::uint64_t n = 1; n <= 8; ++n) {
    for (std::uint32_t client = 1; client <= 3; ++client) offer(queue, request(client, n));
  }
  queue.took(ClientId(2), kListing);
  BOOST_TEST(
      (queue.unproposed() == 24u && queue.unproposed_large() == 16u && queue.unproposed_of_small_clients() == 8u));
  RequestQueue::BatchLimits limits{.requests = 4, .bytes = 128 * 1024};
  BOOST_TEST(order_of(queue.take_batch(limits)) == "3/1 3/2 3/3 1/1 ");  // only one listing fits
  BOOST_TEST(order_of(queue.take_batch(limits)) == "3/4 3/5 3/6 2/1 ");
  limits.is_cooldown = true;
  BOOST_TEST(order_of(queue.take_batch(limits)) == "3/7 3/8 ");

  // These requests are not late while any of them gets a turn. The reports of other waiting requests leave them out.
  for (const std::uint32_t client : {1, 2}) queue.arm(key(client, 2), 10);
  BOOST_TEST((!queue.oldest_unproposed() && queue.waiting_since(100, false).empty()));
  queue.served(key(1, 1), false, 90);
  BOOST_TEST(!queue.is_late(10 + kTimeout, kTimeout));
  BOOST_TEST(queue.is_late(90 + kTimeout, kTimeout));

  for (int i = 0; i < 6; ++i) queue.took(ClientId(2), 0);
  BOOST_TEST(queue.unproposed_large() == 14u);
  queue.took(ClientId(2), 0);
  BOOST_TEST((queue.unproposed_large() == 7u && queue.unproposed_of_small_clients() == 7u));
  BOOST_TEST(order_of(queue.take_batch(limits)) == "2/2 2/3 2/4 2/5 ");
}

// The queue of costly clients rests after a costly slot. Slots full of cheap requests must not keep it resting for
// ever.
BOOST_AUTO_TEST_CASE(many_cheap_commands_cause_no_cooldown) {
  constexpr std::uint64_t kALittle = 7 * kMinRequestWork, kListing = 50 * kMinRequestWork;
  Execution execution;
  for (std::uint32_t client = 1; client <= 20; ++client) {
    execution.fresh.push_back({ClientId(client), RequestNumber(1), kMinRequestWork, kALittle});
  }
  RequestQueue queue;
  BOOST_TEST(queue.took(execution) == 0u);
  execution.fresh[0].extra_work = kListing;
  BOOST_TEST(queue.took(execution) == kListing);
}

// A small request does not wait behind a large request of the same client.
BOOST_AUTO_TEST_CASE(large_requests_hold_up_no_others_of_their_client) {
  RequestQueue queue;
  for (std::uint64_t n = 1; n <= 8; ++n) offer(queue, request(1, n, n <= 4 ? 240'000 : 10));
  for (std::uint64_t n = 1; n <= 8; ++n) queue.arm(key(1, n), n);
  RequestQueue::BatchLimits limits{.requests = 2, .bytes = 256 * 1024};
  limits.is_cooldown = true;
  BOOST_TEST(order_of(queue.take_batch(limits)) == "1/5 1/6 ");
  BOOST_TEST(queue.oldest_unproposed().value() == 7u);
  BOOST_TEST(queue.longest_without_turn().value() == 1u);
  BOOST_TEST((queue.waiting_since(6, false).empty() && queue.waiting_since(7, false).size() == 1u));
  queue.served(key(1, 5), false, 50);
  BOOST_TEST(queue.longest_without_turn().value() == 1u);  // that turn was not for the large requests
}

// A client fills its window at the primary with large requests, and sends small ones to the backups. Those must get in.
BOOST_AUTO_TEST_CASE(large_requests_take_no_place_of_small_ones) {
  RequestQueue queue;
  std::uint64_t number = 0;
  while (!queue.refusal(*request(1, number + 1, 250'000))) offer(queue, request(1, ++number, 250'000));
  BOOST_TEST((queue.refusal(*request(1, number + 1, 250'000)) == RejectReason::client_window_full));
  BOOST_TEST(!queue.refusal(*request(1, number + 1)));
  // The same holds when other clients fill the queue.
  for (std::uint32_t client = 2; queue.work() + 250'000 + kMinRequestWork < kMaxWaitingWork; ++client) {
    for (std::uint64_t n = 1; !queue.refusal(*request(client, n, 250'000)) && n <= 32; ++n) {
      offer(queue, request(client, n, 250'000));
    }
  }
  for (std::uint64_t n = number + 1; n <= number + 100; ++n) {
    BOOST_REQUIRE(!queue.refusal(*request(1, n)));
    offer(queue, request(1, n));
  }
  BOOST_TEST(queue.work() <= kMaxWaitingWork);
}

// A client sends a large request to the primary, and a small one with the same number to the backups.
BOOST_AUTO_TEST_CASE(a_small_request_takes_the_place_of_a_large_one_with_its_number) {
  RequestQueue queue;
  offer(queue, request(1, 1, 250'000));
  BOOST_TEST((queue.refusal(*request(1, 1, 200'000)) == RejectReason::already_pending));
  BOOST_REQUIRE(!queue.refusal(*request(1, 1)));
  BOOST_TEST(offer(queue, request(1, 1))->body.size() == 250'000u);
  BOOST_TEST((queue.refusal(*request(1, 1, 250'000)) == RejectReason::already_pending));
  BOOST_TEST((queue.size() == 1u && queue.unproposed() == 1u && queue.unproposed_large() == 0u));
  offer(queue, request(1, 2, 250'000));
  queue.mark_proposed(key(1, 2));
  BOOST_TEST((queue.refusal(*request(1, 2)) == RejectReason::already_pending));  // it is decided soon
}

// A group may manage only a few large requests a second. A long wait for a first turn must not cause a view change.
BOOST_AUTO_TEST_CASE(large_requests_wait_as_long_as_any_is_served) {
  RequestQueue queue;
  for (const std::uint32_t client : {1u, 2u}) {
    offer(queue, request(client, 1, 240'000));
    queue.arm(key(client, 1), 0);
  }
  BOOST_TEST(queue.is_late(kTimeout, kTimeout));
  for (std::uint64_t turn = 1; turn < 15; ++turn) {
    queue.served(key(3, turn), true, turn * kTimeout / 2);
    BOOST_REQUIRE(!queue.is_late((turn + 1) * kTimeout / 2, kTimeout));
  }
  BOOST_TEST(queue.is_late(8 * kTimeout, kTimeout));
  // The client's own turns extend the limit, because a whole window of large requests takes longer.
  RequestQueue own;
  offer(own, request(1, 200, 240'000));
  own.arm(key(1, 200), 0);
  for (std::uint64_t turn = 1; turn < 60; ++turn) {
    own.served(key(1, turn), true, turn * kTimeout / 2);
    BOOST_REQUIRE(!own.is_late((turn + 1) * kTimeout / 2, kTimeout));
  }
  BOOST_TEST(own.is_late(31 * kTimeout, kTimeout));
}

// A listing client's small request waits in the queue for large requests. That queue is served; then the listings stop.
BOOST_AUTO_TEST_CASE(a_client_that_changes_queues_is_late_in_neither) {
  RequestQueue queue;
  queue.took(ClientId(1), 100 * kMinRequestWork);
  offer(queue, request(1, 1, 10));
  queue.arm(key(1, 1), 0);
  for (std::uint64_t turn = 1; turn <= 6; ++turn) queue.served(key(2, turn), true, turn * kTimeout / 2);
  BOOST_TEST(!queue.is_late(3 * kTimeout, kTimeout));
  while (queue.has_slow_commands(ClientId(1))) queue.took(ClientId(1), 0);
  BOOST_TEST(!queue.is_late(3 * kTimeout, kTimeout));
  BOOST_TEST(queue.is_late(4 * kTimeout, kTimeout));
}

BOOST_AUTO_TEST_CASE(the_client_that_holds_most_loses_a_place) {
  RequestQueue queue;
  const auto greedy = static_cast<std::uint32_t>(kMaxWaitingRequests / kSessionWindow);
  fill_windows(queue, greedy);
  BOOST_REQUIRE(queue.size() == kMaxWaitingRequests);
  const RequestPtr displaced = offer(queue, request(99, 1));
  BOOST_REQUIRE(displaced);
  BOOST_TEST(displaced->client.value != 99u);
  BOOST_TEST(displaced->number.value == kSessionWindow);
  BOOST_TEST(queue.size() == kMaxWaitingRequests);
  BOOST_TEST(order_of(queue.take_batch({greedy + 1, kMaxBatchBytes})).ends_with(" 99/1 "));
  const std::uint32_t robbed = displaced->client.value;
  BOOST_TEST((queue.refusal(*request(robbed, kSessionWindow + 1)) == RejectReason::overloaded));
  BOOST_TEST((queue.refusal(*request(robbed + 1, kSessionWindow + 1)) == RejectReason::client_window_full));
}

BOOST_AUTO_TEST_CASE(large_requests_have_the_capacity_of_one_window) {
  RequestQueue queue;
  const auto fits = [&] { return queue.work() <= kMaxWaitingWork; };
  // Start with many small requests with high numbers, which later requests can evict.
  for (std::uint32_t c = 1; c <= 30; ++c) {
    for (std::uint64_t n = 100; n < 200; ++n) offer(queue, request(c, n));
  }
  for (std::uint64_t n = 1; n < 100; ++n) {
    for (std::uint32_t c = 1; c <= 30; ++c) offer(queue, request(c, n, kMaxRequestBodyBytes));
    BOOST_REQUIRE(fits());
  }
  BOOST_TEST(queue.work() > kMaxWaitingWork - 2 * kMaxRequestBodyBytes);
  const RequestPtr displaced = offer(queue, request(99, 1));
  BOOST_TEST((displaced == nullptr || displaced->client.value != 99u));
  BOOST_TEST(order_of(queue.take_batch({32, std::size_t{1} << 30})).find("99/1 ") != std::string::npos);
  BOOST_TEST(fits());
}

// A relayed request may be older than all requests that its client has in this queue.
BOOST_AUTO_TEST_CASE(the_lowest_number_of_a_client_always_has_a_place) {
  RequestQueue queue;
  for (std::uint64_t n = 2; n <= kSessionWindow + 1; ++n) offer(queue, request(1, n));
  BOOST_TEST((queue.refusal(*request(1, kSessionWindow + 2)) == RejectReason::client_window_full));
  const RequestPtr displaced = offer(queue, request(1, 1));
  BOOST_REQUIRE(displaced);
  BOOST_TEST(displaced->number.value == kSessionWindow + 1);
  BOOST_TEST(order_of(queue.take_batch({1, kMaxBatchBytes})) == "1/1 ");
  // All requests are proposed, so none can be evicted.
  queue.take_batch({kMaxRequestsPerBatch, kMaxBatchBytes});
  BOOST_TEST((queue.refusal(*request(1, 0)) == RejectReason::client_window_full));
}

void serve(RequestQueue& queue, const RequestQueue::Key& key, std::uint64_t now) {
  queue.decided(key);
  queue.served(key, false, now);
}

BOOST_AUTO_TEST_CASE(a_request_is_late_after_a_timeout_without_a_turn_of_its_client) {
  RequestQueue queue;
  for (std::uint64_t n = 10; n < 20; ++n) {
    offer(queue, request(1, n));
    queue.arm(key(1, n), 0);
  }
  BOOST_TEST(!queue.is_late(kTimeout - 1, kTimeout));
  BOOST_TEST(queue.is_late(kTimeout, kTimeout));
  serve(queue, key(1, 10), kTimeout - 1);
  BOOST_TEST(!queue.is_late(2 * kTimeout - 2, kTimeout));
  serve(queue, key(1, 9), 2 * kTimeout - 2);  // this queue never saw that request
  BOOST_TEST(!queue.is_late(3 * kTimeout - 3, kTimeout));
  // Serving other clients or higher numbers does not excuse leaving out request 11.
  offer(queue, request(2, 1));
  serve(queue, key(2, 1), 3 * kTimeout - 3);
  serve(queue, key(1, 12), 3 * kTimeout - 3);
  BOOST_TEST(queue.is_late(3 * kTimeout - 2, kTimeout));
}

// A liar can decide old requests of the client again and again, and new ones as slowly as it likes.
BOOST_AUTO_TEST_CASE(turns_do_not_excuse_a_primary_for_ever) {
  RequestQueue again, slowly;
  for (RequestQueue* queue : {&again, &slowly}) {
    offer(*queue, request(1, 200));
    queue->arm(key(1, 200), 0);
  }
  again.decided(key(1, 1));
  BOOST_TEST(again.is_late(kTimeout, kTimeout));
  std::uint64_t now = 0;
  for (std::uint64_t n = 1; !slowly.is_late(now, kTimeout) && n < 200; ++n, now += kTimeout / 2) {
    serve(slowly, key(1, n), now);
  }
  BOOST_TEST(now == 8 * kTimeout);
}

// A primary that takes one request in each ninth of a time-out keeps somebody waiting all the time.
BOOST_AUTO_TEST_CASE(turns_hide_no_one_who_waits_for_a_proposal) {
  RequestQueue queue;
  for (std::uint64_t n = 1; n <= 8; ++n) {
    offer(queue, request(1, n));
    queue.arm(key(1, n), n);
  }
  queue.take_batch({2, kMaxBatchBytes});
  serve(queue, key(1, 1), 50);
  serve(queue, key(1, 2), 60);
  BOOST_TEST(queue.oldest_unproposed().value() == 3u);
  BOOST_TEST(queue.longest_without_turn().value() == 60u);
}

// A client that sends many requests to the backups only delays nobody but itself.
BOOST_AUTO_TEST_CASE(clients_take_turns_at_being_relayed_and_timers_start_then) {
  RequestQueue queue;
  for (std::uint64_t n = 1; n <= 3; ++n) offer(queue, request(1, n, 8'000));
  for (std::uint64_t n = 1; n <= 3; ++n) offer(queue, request(2, n));
  queue.relay_all();
  std::vector<RequestPtr> relayed;
  for (std::uint64_t now = 1; now <= 5; ++now) relayed.push_back(queue.take_relay(false, now));
  BOOST_TEST(order_of(relayed) == "1/1 2/1 2/2 2/3 1/2 ");
  BOOST_TEST(queue.has_waited_since(1));
  queue.decided(key(1, 3));
  BOOST_TEST(!queue.take_relay(false, 6));
}

// Otherwise forty clients could make each small request wait for one large request from every client.
BOOST_AUTO_TEST_CASE(large_requests_and_others_are_relayed_apart) {
  RequestQueue queue;
  for (const std::uint32_t client : {1u, 2u}) offer(queue, request(client, 1, 100'000));
  for (const std::uint64_t n : {1u, 2u}) offer(queue, request(3, n));
  queue.relay_all();
  const std::vector<RequestPtr> small = {queue.take_relay(false, 1), queue.take_relay(false, 1)};
  BOOST_TEST(order_of(small) == "3/1 3/2 ");
  BOOST_TEST(!queue.take_relay(false, 1));
  const std::vector<RequestPtr> large = {queue.take_relay(true, 1), queue.take_relay(true, 1)};
  BOOST_TEST(order_of(large) == "1/1 2/1 ");
  BOOST_TEST(!queue.take_relay(true, 1));
}

std::size_t relay_what_may_go(RequestQueue& queue) {
  std::size_t relayed = 0;
  while (queue.take_relay(false, 1)) ++relayed;
  return relayed;
}

// Otherwise a primary's answers to its peers would wait behind thousands of relayed requests.
BOOST_AUTO_TEST_CASE(a_primary_is_told_of_more_when_it_has_proposed_something) {
  RequestQueue queue;
  fill_windows(queue, 4);
  queue.relay_all();
  const std::size_t relayed_count = relay_what_may_go(queue);
  BOOST_TEST((relayed_count > 100 && relayed_count < 4 * kSessionWindow / 2));
  queue.mark_proposed(key(2, 1));
  queue.decided(key(3, 2));
  BOOST_TEST(relay_what_may_go(queue) == 2u);
  queue.relay({ClientId(1), RequestNumber(1)});  // again, because it has waited long
  BOOST_TEST(order_of({queue.take_relay(false, 1)}) == "1/1 ");
  BOOST_TEST(relay_what_may_go(queue) == 0u);
  queue.disarm_all();  // the next primary has heard of nothing
  queue.forget_proposals();
  queue.relay_all();
  BOOST_TEST(relay_what_may_go(queue) == relayed_count);
}

// One client with many requests must not keep the others from being heard.
BOOST_AUTO_TEST_CASE(the_primary_is_told_of_at_least_one_request_of_each_client) {
  RequestQueue queue;
  fill_windows(queue, 1);
  queue.relay_all();
  BOOST_TEST(relay_what_may_go(queue) > 0u);
  for (std::uint32_t client = 2; client <= 1000; ++client) {
    offer(queue, request(client, 1));
    queue.relay(key(client, 1));
    BOOST_TEST(relay_what_may_go(queue) == 1u);
  }
}

BOOST_AUTO_TEST_CASE(each_request_is_relayed_again_by_its_own_timer) {
  RequestQueue queue;
  for (const std::uint32_t client : {1u, 2u, 3u}) {
    for (std::uint64_t n = 4; n < 8; ++n) {
      offer(queue, request(client, n));
      queue.arm(key(client, n), client);
    }
  }
  queue.decided(key(1, 4));
  const auto relayed = [&](std::uint64_t now) {
    std::vector<RequestPtr> requests;
    queue.relay_again(now, 10);
    for (RequestPtr next = queue.take_relay(false, now); next != nullptr; next = queue.take_relay(false, now)) {
      requests.push_back(next);
    }
    return order_of(requests);
  };
  BOOST_TEST(relayed(3) == "");
  BOOST_TEST(relayed(11) == "1/5 1/6 1/7 ");
  BOOST_TEST(relayed(22) == "2/4 2/5 2/6 2/7 ");
  BOOST_TEST(queue.has_waited_since(1));  // the timers run on
}

BOOST_AUTO_TEST_CASE(small_requests_that_the_primary_may_have_refused_are_all_relayed_again) {
  RequestQueue queue;
  for (std::uint64_t n = 1; n <= 20; ++n) offer(queue, request(1, n));
  queue.relay_all();
  while (queue.take_relay(false, 0) != nullptr) {
  }
  queue.mark_proposed(key(1, 7));
  queue.relay_again(10, 10);
  BOOST_TEST(relay_what_may_go(queue) == 19u);
}

// The second client halves the first one's share of relays, so the new lowest number has no timer.
BOOST_AUTO_TEST_CASE(a_request_without_a_timer_holds_up_no_relays) {
  RequestQueue queue;
  for (std::uint64_t n = 2; n <= 200; ++n) offer(queue, request(1, n));
  queue.relay_all();
  BOOST_TEST(relay_what_may_go(queue) == 199u);
  offer(queue, request(2, 1));
  offer(queue, request(1, 1));
  queue.relay(key(1, 1));
  BOOST_TEST(relay_what_may_go(queue) == 0u);
  queue.relay_again(11, 10);
  const RequestPtr first = queue.take_relay(false, 11);
  BOOST_TEST((first != nullptr && first->number == RequestNumber(1)));
  BOOST_TEST(relay_what_may_go(queue) == 127u);
}

BOOST_AUTO_TEST_CASE(large_requests_do_not_overtake_the_small_ones_of_a_client_that_takes_long) {
  RequestQueue queue;
  queue.took(ClientId(1), 100 * kMinRequestWork);
  for (std::uint64_t n = 1; n <= 3; ++n) offer(queue, request(1, n, n == 2 ? 10 : 20'000));
  for (const char* next : {"1/1 ", "1/2 ", "1/3 "}) BOOST_TEST(order_of(queue.take_batch({1, kMaxBatchBytes})) == next);
}

BOOST_AUTO_TEST_CASE(a_lower_small_number_is_a_turn_for_a_large_request) {
  RequestQueue queue;
  offer(queue, request(1, 100, 20'000));
  queue.arm(key(1, 100), 0);
  queue.served(key(1, 99), false, 90);
  BOOST_TEST(queue.waiting_since(89, true).empty());
  BOOST_TEST(!queue.is_late(90 + kTimeout - 1, kTimeout));
  queue.served(key(1, 101), false, 150);  // a higher number is none
  BOOST_TEST(queue.waiting_since(90, true).size() == 1u);
  BOOST_TEST(queue.is_late(90 + kTimeout, kTimeout));
}

// The client sends descending numbers, so a still lower one always waits when a number executes.
BOOST_AUTO_TEST_CASE(any_lower_number_is_a_turn) {
  RequestQueue queue;
  offer(queue, request(1, 200));
  queue.arm(key(1, 200), 0);
  offer(queue, request(1, 100));
  queue.arm(key(1, 100), 80);
  queue.served(key(1, 101), false, 90);
  BOOST_TEST(!queue.is_late(80 + kTimeout - 1, kTimeout));
  BOOST_TEST(queue.is_late(80 + kTimeout, kTimeout));  // the lowest had none
}

BOOST_AUTO_TEST_CASE(a_client_owes_what_it_made_useless) {
  RequestQueue queue;
  const auto debt_of = [&](std::uint32_t client) {
    std::size_t requests = 0;
    while (queue.pay_debt(*request(client, 1))) ++requests;
    return requests;
  };
  for (std::uint64_t n = 1000; n > 1000 - kSessionWindow - 5; --n) offer(queue, request(1, n));
  BOOST_TEST(debt_of(1) == 5u);  // displaced
  queue.executed(key(1, 740));
  queue.spent(ClientId(1), SpentNumbers{{RequestNumber(743)}});
  BOOST_TEST(debt_of(1) == 3u);
  queue.arm_all(0);
  queue.served(key(1, 730), false, 1);
  BOOST_TEST(debt_of(1) == 10u);  // given up

  queue.clear();
  fill_windows(queue, kMaxWaitingRequests / kSessionWindow);
  const RequestPtr lost = offer(queue, request(99, 1));
  BOOST_TEST(debt_of(lost->client.value) == 0u);  // another client displaced it
}

BOOST_AUTO_TEST_CASE(no_timer_runs_for_what_its_client_has_given_up) {
  RequestQueue queue;
  for (const std::uint64_t n : {kSessionWindow, kSessionWindow + 1}) {
    offer(queue, request(1, n));
    queue.arm(key(1, n), 3);
  }
  queue.served(key(1, 1), false, 4);
  BOOST_TEST(queue.size() == 1u);
  queue.relay_all();
  BOOST_TEST((queue.take_relay(false, 4)->number == RequestNumber(kSessionWindow)));
}

BOOST_AUTO_TEST_CASE(what_ends_leaves_nothing_behind) {
  RequestQueue queue;
  for (std::uint64_t n = 1; n <= 6; ++n) {
    offer(queue, request(1, n));
    queue.arm(key(1, n), 1);
  }
  queue.take_batch({2, kMaxBatchBytes});
  queue.decided(key(1, 1));
  BOOST_TEST(queue.size() == 6u);
  queue.executed(key(1, 1));
  queue.spent(ClientId(1), SpentNumbers{{RequestNumber(5)}});
  BOOST_TEST(queue.size() == 1u);
  BOOST_TEST(queue.unproposed() == 1u);
  queue.executed(key(1, 6));
  BOOST_TEST(queue.unproposed() == 0u);
  BOOST_TEST(!queue.has_waited_since(UINT64_MAX));
  BOOST_TEST(!queue.oldest_unproposed());
  BOOST_TEST(queue.take_batch({1, kMaxBatchBytes}).empty());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::request_queue_test
