// When a primary opens its next slot, and who is in it.
#include "core/admission/batcher.hpp"

#include <boost/test/unit_test.hpp>
#include <deque>

#include "crypto/batch.hpp"

namespace breakwater::batcher_test {
namespace {

constexpr std::size_t kBatch = 64;
constexpr std::uint64_t kPipeline = 3;

struct Primary {
  void ask(ClientId client, std::size_t requests, std::size_t bytes = 10) {
    for (; requests > 0; --requests)
      queue.add(std::make_shared<const Request>(Request{client, RequestNumber(++number), Bytes(bytes), {}, {}}));
  }
  // Returns how many slots the primary opens now.
  std::size_t propose(std::uint64_t round_trip_ticks = 0) {
    for (std::size_t opened = 0;; ++opened) {
      std::vector<RequestPtr> requests = batcher.next_requests(queue, open.size(), round_trip_ticks);
      if (requests.empty()) return opened;
      open.push_back(make_batch(AgreedTime(1), std::move(requests)));
    }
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

  Batcher batcher{kBatch, kPipeline};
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
  batcher.tick();
  BOOST_TEST(propose() == 0u);
  ask(kDesk, 1);
  BOOST_TEST(propose() == 1u);
}

BOOST_FIXTURE_TEST_CASE(over_distance_a_slot_opens_in_each_tick, Primary) {
  ask(kDesk, 10);
  for (int tick = 0; tick < 30; ++tick, batcher.tick()) {
    ask(kDesk, 1);
    BOOST_TEST(propose(20) == 1u);
    ask(kDesk, 1);
    BOOST_TEST(propose(20) == 0u);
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
