// When a primary opens its next slot, and who is in it.
#include "core/admission/batcher.hpp"

#include <boost/test/unit_test.hpp>
#include <deque>

#include "core/random.hpp"
#include "crypto/batch.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::batcher_test {
namespace {

constexpr std::size_t kBatch = 64;
constexpr std::uint64_t kPipeline = 3, kTick = 10'000;

struct Primary {
  void ask(ClientId client, std::size_t requests, std::size_t bytes = 10) {
    for (; requests > 0; --requests)
      queue.add(std::make_shared<const Request>(Request{client, RequestNumber(++number), Bytes(bytes), {}, {}}));
  }
  // Returns how many slots the primary opens now.
  std::size_t propose(std::uint64_t round_trip_ticks = 0) {
    timing.round_trip_us = round_trip_ticks * kTick;
    for (std::size_t opened = 0;; ++opened) {
      std::vector<RequestPtr> requests = batcher.next_requests(queue, open.size(), timing);
      if (requests.empty()) return opened;
      open.push_back(make_batch(AgreedTime(1), std::move(requests)));
    }
  }
  // Decides the oldest slot after that many microseconds. Its execution takes one more.
  void end_slot(std::uint64_t after) {
    timing.now_us += after;
    const BatchPtr decided = open.front();
    open.pop_front();
    propose();
    queue.executed(decided, {});
    ++timing.now_us;
    propose();
  }
  // Sleeps as a node does until all requests are proposed, and returns for how long.
  std::uint64_t linger(std::uint64_t round_trip_ticks = 0) {
    const std::uint64_t begun = timing.now_us;
    for (propose(round_trip_ticks); queue.unproposed() > 0; propose(round_trip_ticks)) {
      timing.now_us = batcher.wake_time_us(timing);
      BOOST_REQUIRE(timing.now_us > begun);
    }
    return timing.now_us - begun;
  }
  // Runs that many slots. Every client asks again when it has an answer, but the primary proposes before that request
  // arrives. Returns how many requests each client got.
  std::map<ClientId, std::size_t> serve(std::size_t slots) {
    std::map<ClientId, std::size_t> served;
    for (; slots > 0; --slots) {
      propose();
      BOOST_REQUIRE(!open.empty());
      const BatchPtr decided = open.front();
      open.pop_front();
      queue.executed(decided, {});
      propose();
      for (const RequestPtr& answered : decided->requests) {
        ask(answered->client, 1, answered->body.size());
        ++served[answered->client];
      }
    }
    return served;
  }

  Batcher batcher{kBatch, kPipeline, kTick};
  Timing timing;
  RequestQueue queue;
  std::deque<BatchPtr> open;
  std::uint64_t number = 0;
};

constexpr ClientId kDesk(1);

BOOST_AUTO_TEST_SUITE(batcher)

BOOST_FIXTURE_TEST_CASE(as_many_full_slots_are_open_as_the_pipeline_has, Primary) {
  ask(kDesk, 7 * kBatch);
  BOOST_TEST(propose() == kPipeline);
  BOOST_TEST(propose(1) == kPipeline);  // and as many again for each tick of the round trip
}

BOOST_FIXTURE_TEST_CASE(a_slot_beside_others_is_worth_its_votes, Primary) {
  ask(kDesk, 10);
  BOOST_TEST(propose() == 1u);
  ask(kDesk, 9);
  timing.now_us += kTick;
  BOOST_TEST(propose() == 0u);
  ask(kDesk, 1);
  BOOST_TEST(propose() == 1u);
}

BOOST_FIXTURE_TEST_CASE(a_lone_caller_never_waits, Primary) {
  ask(kDesk, 10);
  propose();
  end_slot(kTick);
  timing.now_us += kTick;
  for (std::uint32_t call = 0; call < 20; ++call) {
    ask(ClientId(1 + call % 3), 1);      // through several gateways
    if (!open.empty()) end_slot(kTick);  // the backups have answered before the primary
    BOOST_TEST(linger() == 0u);
    if (call % 2 == 0) end_slot(kTick);
  }
}

BOOST_AUTO_TEST_CASE(clients_that_come_back_one_by_one_share_a_slot_at_any_speed) {
  for (const std::uint64_t slot_time : {200u, 8'000u, 50'000u}) {
    Primary primary;
    std::vector<ClientId> answered{ClientId(1), ClientId(2), ClientId(3), ClientId(4)};
    for (int slot = 0; slot < 30; ++slot) {
      for (const ClientId client : std::exchange(answered, {})) {
        primary.timing.now_us += slot_time / 20;
        primary.ask(client, 1);
        primary.propose();
      }
      if (primary.open.empty()) primary.linger();
      for (const RequestPtr& request : primary.open.front()->requests) answered.push_back(request->client);
      if (slot >= 10) BOOST_TEST(answered.size() == 4u);
      primary.end_slot(slot_time);
    }
  }
}

// It makes the primary expect many requests, and then sends them slowly or not at all.
BOOST_AUTO_TEST_CASE(a_hostile_client_delays_others_by_at_most_half_a_slot) {
  for (const std::uint64_t slot_time : {400u, 8'000u, 5'000'000u}) {
    Primary primary;
    Random random(slot_time);
    const std::uint64_t bound = slot_time / 2;
    std::uint64_t longest = 0;
    for (int attempt = 0; attempt < 100; ++attempt) {
      primary.ask(ClientId(99), random.between(1, kBatch));
      primary.linger();
      primary.end_slot(slot_time);
      primary.ask(kDesk, 1);
      const std::uint64_t asked = primary.timing.now_us;
      for (; primary.propose() == 0; primary.timing.now_us += bound / 20) primary.ask(ClientId(99), random.below(2));
      longest = std::max(longest, primary.timing.now_us - asked);
      primary.end_slot(slot_time);
    }
    BOOST_TEST(longest == bound);
  }
}

// With 31 replicas on two processors, an echo takes two ticks, and a slot takes ten.
BOOST_AUTO_TEST_CASE(a_busy_group_fills_one_slot_where_a_distant_group_opens_several) {
  for (const auto& [slot_time, is_distant] : {std::pair(10 * kTick, false), std::pair(3 * kTick, true)}) {
    Primary primary;
    for (int slot = 0; slot < 20; ++slot) {
      primary.ask(kDesk, 1);
      primary.linger();
      primary.end_slot(slot_time);
    }
    primary.ask(kDesk, 16);
    primary.linger(2);
    primary.ask(kDesk, 5);
    BOOST_TEST(primary.propose(2) == (is_distant ? 1u : 0u));
  }
}

BOOST_FIXTURE_TEST_CASE(over_distance_a_request_waits_for_the_recent_clients_or_for_a_tick, Primary) {
  ask(ClientId(2), 10);
  BOOST_TEST(linger(20) == 0u);
  for (int turn = 0; turn < 10; ++turn) {
    ask(kDesk, 1);
    BOOST_TEST(linger(20) == kTick);
    ask(kDesk, 1);
    ask(ClientId(2), 1);
    BOOST_TEST(linger(20) == 0u);
  }
}

// Every client asks again as soon as it has an answer.
BOOST_FIXTURE_TEST_CASE(a_small_client_is_in_the_next_slot_and_takes_one_place_from_ten_busy_ones, Primary) {
  const ClientId small(99);
  for (std::uint32_t busy = 1; busy <= 10; ++busy) ask(ClientId(busy), 256);
  ask(small, 1);
  std::size_t served = 0;
  for (std::size_t slot = 0; slot < 100 * kPipeline; ++slot) {
    propose();
    BOOST_REQUIRE(open.size() == kPipeline);
    const BatchPtr decided = open.front();
    open.pop_front();
    BOOST_REQUIRE(decided->requests.size() == kBatch);
    queue.executed(decided, {});
    for (const RequestPtr& answered : decided->requests) {
      ask(answered->client, 1);
      if (answered->client == small) ++served;
    }
  }
  BOOST_TEST(served == 100u);
}

BOOST_FIXTURE_TEST_CASE(a_flood_does_not_fill_the_batches_while_others_wait_for_their_answers, Primary) {
  const ClientId flood(99);
  for (std::uint32_t modest = 1; modest <= 4; ++modest) ask(ClientId(modest), 2);
  ask(flood, 500);
  serve(10);
  const auto served = serve(100);
  BOOST_TEST(served.at(kDesk) >= 50u);
  BOOST_TEST(served.at(flood) >= 100u);
  BOOST_TEST(served.at(flood) <= 100 * kBatch / 8);
}

BOOST_FIXTURE_TEST_CASE(a_large_request_takes_the_quantum_of_several_batches, Primary) {
  const ClientId large(99);
  for (std::uint32_t modest = 1; modest <= 4; ++modest) ask(ClientId(modest), 2);
  ask(large, 7, kMaxRequestBodyBytes);
  serve(10);
  const auto served = serve(100);
  BOOST_TEST(served.at(large) >= 15u);
  BOOST_TEST(served.at(large) <= 50u);
}

BOOST_FIXTURE_TEST_CASE(a_busy_client_gets_whole_batches_beside_one_small_client, Primary) {
  ask(ClientId(99), 1);
  ask(kDesk, 500);
  BOOST_TEST(serve(100).at(kDesk) >= 100 * (kBatch - 1));
}

BOOST_FIXTURE_TEST_CASE(a_busy_client_gets_its_quantum_beside_several_small_ones, Primary) {
  for (std::uint32_t small = 2; small <= 5; ++small) ask(ClientId(small), 1);
  ask(kDesk, 256);
  serve(10);
  BOOST_TEST(serve(100).at(kDesk) >= 100 * kBatch / 5);
}

BOOST_FIXTURE_TEST_CASE(small_clients_wait_behind_one_slot_of_the_backlogs, Primary) {
  for (std::uint32_t small = 1; small <= 4; ++small) ask(ClientId(small), 1);
  for (std::uint32_t busy = 5; busy <= 12; ++busy) ask(ClientId(busy), 200);
  serve(10);
  BOOST_TEST(open.size() == 1u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::batcher_test
