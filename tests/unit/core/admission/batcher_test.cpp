// When a primary opens its next slot.
#include "core/admission/batcher.hpp"

#include <boost/test/unit_test.hpp>

namespace breakwater::batcher_test {
namespace {

constexpr std::size_t kBatch = 64;
constexpr std::uint64_t kPipeline = 8;

struct Primary {
  void ask(std::uint32_t client, std::uint64_t first, std::uint64_t last) {
    for (std::uint64_t n = first; n <= last; ++n) {
      const auto r = std::make_shared<const Request>(Request{ClientId(client), RequestNumber(n), Bytes(10), {}, {}});
      if (queue.refusal(*r)) return;
      queue.add(r);
      batcher.asked(queue, r->client);
    }
  }
  // Returns how many slots the primary opens at once.
  std::uint64_t open_all() {
    std::uint64_t opened = 0;
    while (!batcher.next_requests(next, queue, {opened, false, false}).empty()) {
      next = next.next();
      ++opened;
    }
    return opened;
  }

  Batcher batcher{kBatch, kPipeline, kUnsignedPerTick};
  RequestQueue queue;
  SequenceNumber next{1};
};

BOOST_AUTO_TEST_SUITE(batcher)

// Open slots share their disk writes. A limit of two open slots cost an unsigned group a third of its throughput.
BOOST_AUTO_TEST_CASE(as_many_full_slots_are_open_as_the_pipeline_has) {
  Primary primary;
  for (std::uint32_t client = 1; client <= 64; ++client) primary.ask(client, 1, 16);
  BOOST_TEST(primary.open_all() == kPipeline);
}

BOOST_AUTO_TEST_CASE(a_slot_beside_others_is_worth_its_votes) {
  Primary primary;
  primary.ask(1, 1, 3);
  BOOST_TEST(primary.open_all() == 1u);
  primary.ask(1, 4, 5);
  BOOST_TEST(primary.batcher.next_requests(primary.next, primary.queue, {1, false, false}).empty());
}

// Four clients have 64 requests each in open slots. If the fifth filled the pipeline, it would get half of the group.
BOOST_AUTO_TEST_CASE(the_surplus_of_one_client_opens_no_further_slot) {
  Primary primary;
  for (std::uint32_t client = 1; client <= 4; ++client) primary.ask(client, 1, 64);
  BOOST_TEST(primary.open_all() == 4u);
  const auto next = [&] { return primary.batcher.next_requests(primary.next, primary.queue, {4, false, false}); };
  primary.ask(5, 1, 256);
  BOOST_TEST(next().empty());
  for (std::uint32_t client = 1; client <= 4; ++client) primary.ask(client, 65, 80);
  BOOST_TEST(std::ranges::count(next(), ClientId(5), &Request::client) <= 16);
}

BOOST_AUTO_TEST_CASE(a_greedy_client_gets_its_equal_part_of_a_slot_and_no_empty_places) {
  Primary primary;
  for (std::uint32_t client = 1; client <= 3; ++client) primary.ask(client, 1, 40);
  while (!primary.batcher.next_requests(primary.next, primary.queue, {0, false, false}).empty()) {
  }
  primary.ask(4, 1, 256);
  primary.ask(1, 41, 70);
  const auto next = [&] { return primary.batcher.next_requests(primary.next, primary.queue, {0, false, false}); };
  const std::vector<RequestPtr> batch = next();
  BOOST_TEST(std::ranges::count(batch, ClientId(4), &Request::client) == 16);
  BOOST_TEST(batch.size() == 46u);
  BOOST_TEST(next().size() == kMinFullBatch);
}

BOOST_AUTO_TEST_CASE(a_client_alone_may_fill_the_pipeline) {
  Primary primary;
  primary.ask(1, 1, 256);
  BOOST_TEST(primary.open_all() == 4u);
}

// Every open slot delays the clients that wait for each answer.
BOOST_AUTO_TEST_CASE(beside_small_clients_one_slot_is_open) {
  Primary primary;
  for (std::uint32_t client = 1; client <= 8; ++client) primary.ask(client, 1, 128);
  primary.ask(9, 1, 1);
  BOOST_TEST(primary.open_all() == 1u);
}

// One short slot for each round trip would leave the others a sixteenth, and the small client would gain little.
BOOST_AUTO_TEST_CASE(while_votes_travel_the_pipeline_is_used_beside_small_clients_too) {
  Primary primary;
  for (std::uint32_t client = 1; client <= 8; ++client) primary.ask(client, 1, 128);
  primary.ask(9, 1, 1);
  BOOST_TEST(primary.open_all() == 1u);
  for (int tick = 0; tick < 5; ++tick) primary.batcher.tick();
  primary.batcher.decided(SequenceNumber(1));
  BOOST_TEST(primary.open_all() == kPipeline);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::batcher_test
