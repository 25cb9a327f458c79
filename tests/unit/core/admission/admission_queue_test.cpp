// What one peer or client can take from the others.
#include "core/admission/admission_queue.hpp"

#include <boost/test/unit_test.hpp>
#include <map>

#include "core/sessions.hpp"

namespace breakwater::admission_queue_test {
namespace {

const Principal kPeer = Principal::of(ReplicaId(1)), kOtherPeer = Principal::of(ReplicaId(2));
Principal client(std::uint32_t id) { return Principal::of(ClientId(id)); }

// Serves `turns` inputs, each at the cost that it names.
std::map<Principal, int> serve(AdmissionQueue<int>& admission_queue, int turns) {
  std::map<Principal, int> served;
  for (int i = 0; i < turns; ++i) {
    const auto entry = admission_queue.take();
    BOOST_REQUIRE(entry.has_value());
    ++served[entry->key];
    admission_queue.charge(entry->key, static_cast<std::uint64_t>(entry->item));
  }
  return served;
}

void fill(AdmissionQueue<int>& admission_queue, const Principal& principal, int inputs, int cost) {
  for (int i = 0; i < inputs; ++i) admission_queue.push(principal, cost, 1, 0);
}

BOOST_AUTO_TEST_SUITE(admission_queue)

BOOST_AUTO_TEST_CASE(all_clients_together_weigh_as_much_as_one_peer) {
  AdmissionQueue<int> admission_queue;
  fill(admission_queue, kPeer, 1000, 10);
  for (std::uint32_t c = 0; c < 10; ++c) fill(admission_queue, client(c), 500, 10);
  auto served = serve(admission_queue, 1000);
  BOOST_TEST(served[kPeer] == 500);
  for (std::uint32_t c = 0; c < 10; ++c) BOOST_TEST(served[client(c)] == 50);
}

BOOST_AUTO_TEST_CASE(a_client_that_floods_takes_nothing_from_the_votes) {
  AdmissionQueue<int> admission_queue;
  for (std::uint32_t c = 0; c < 10; ++c) fill(admission_queue, client(c), 700, 50);
  for (int round = 0; round < 100; ++round) {
    serve(admission_queue, 10);
    fill(admission_queue, kPeer, 1, 50);
    fill(admission_queue, kOtherPeer, 1, 50);
    const auto served = serve(admission_queue, 2);
    BOOST_TEST(served.contains(kPeer));
    BOOST_TEST(served.contains(kOtherPeer));
  }
}

// One principal sends costly inputs now and then, and another sends cheap ones endlessly. Each gets half of the time.
BOOST_AUTO_TEST_CASE(time_is_shared_and_not_turns) {
  AdmissionQueue<int> admission_queue;
  fill(admission_queue, client(1), 10, 1000);
  fill(admission_queue, client(2), 5000, 10);
  const auto served = serve(admission_queue, 505);
  BOOST_TEST(served.at(client(1)) >= 5);
  BOOST_TEST(served.at(client(1)) <= 6);
}

BOOST_AUTO_TEST_CASE(the_sender_that_fills_the_queue_is_refused) {
  AdmissionQueue<int> admission_queue({100, 1000});
  for (int i = 0; i < 100; ++i) BOOST_TEST(!admission_queue.push(client(1), 1, 1, 0));
  BOOST_TEST((admission_queue.push(client(2), 1, 1, 0) == RejectReason::overloaded));
  BOOST_TEST(serve(admission_queue, 2).contains(client(2)));
}

BOOST_AUTO_TEST_CASE(a_client_has_few_large_ones_waiting) {
  AdmissionQueue<int> admission_queue;
  constexpr std::size_t kLarge = 240 * 1024;
  int taken = 0;
  while (!admission_queue.push(client(1), 1, kLarge, 0)) ++taken;
  BOOST_TEST(taken == 17);
  BOOST_TEST((admission_queue.refusal(client(1), kLarge, 0) == RejectReason::overloaded));
  BOOST_TEST(!admission_queue.refusal(client(2), kLarge, 0));
  for (int i = 0; i < 100; ++i) BOOST_TEST(!admission_queue.push(kPeer, 1, kLarge, 0));
  BOOST_TEST((admission_queue.refusal(kPeer, 16 << 20, 0) == RejectReason::overloaded));
  BOOST_TEST(!admission_queue.refusal(kOtherPeer, 16 << 20, 0));
}

BOOST_AUTO_TEST_CASE(faults_silence_their_channel_and_drop_what_waits) {
  AdmissionQueue<int> admission_queue;
  fill(admission_queue, kPeer, 5, 1);
  fill(admission_queue, kOtherPeer, 5, 1);
  for (std::uint32_t i = 0; i < BanList::kToleratedFaults; ++i) BOOST_TEST(admission_queue.fault(kPeer, 0) == 0u);
  BOOST_TEST(admission_queue.fault(kPeer, 0) == 5u);
  BOOST_TEST((admission_queue.push(kPeer, 1, 1, 1) == RejectReason::throttled));
  BOOST_TEST(admission_queue.size() == 5u);
  BOOST_TEST(!admission_queue.push(kPeer, 1, 1, BanList::kFirst));
}

// Each flooder always has an input of 0.1 ms ready. Returns the share of 100 s that they get together.
double share_of(AdmissionQueue<int>& admission_queue, const std::vector<Principal>& flooders) {
  constexpr std::uint64_t kCost = 100'000, kSteps = 1'000'000;
  double served = 0;
  for (std::uint64_t step = 0; step < kSteps; ++step) {
    const Principal& principal = flooders[step % flooders.size()];
    if (admission_queue.refusal(principal, 100, step * kCost)) continue;
    admission_queue.penalize(principal, kCost, 100, step * kCost);
    ++served;
  }
  return served / kSteps;
}

BOOST_AUTO_TEST_CASE(useless_input_gets_a_small_share_even_of_an_idle_processor) {
  AdmissionQueue<int> admission_queue;
  std::vector<Principal> clients;
  for (std::uint32_t id = 1; id <= 40; ++id) clients.push_back(client(id));
  for (const double share : {share_of(admission_queue, {kPeer}), share_of(admission_queue, clients)})
    BOOST_TEST((share > 0.04 && share < 0.08), share);
  BOOST_TEST(!admission_queue.refusal(kOtherPeer, 100, 0));
  // Beside all those clients, another one may still repeat a window of requests.
  constexpr std::uint64_t kAfterwards = 100'000'000'000;
  for (int request = 0; request < 256; ++request) admission_queue.penalize(client(41), 50'000, 200, kAfterwards);
  BOOST_TEST(!admission_queue.refusal(client(41), 100, kAfterwards));
}

BOOST_AUTO_TEST_CASE(a_pause_in_a_flood_earns_a_client_only_a_small_burst) {
  constexpr std::uint64_t kCost = 100'000, kPause = 2'000'000'000;
  AdmissionQueue<int> admission_queue;
  const auto burst = [&](const Principal& principal, std::uint64_t now) {
    std::uint64_t penalty = 0;
    for (; !admission_queue.refusal(principal, 100, now); penalty += kCost)
      admission_queue.penalize(principal, kCost, 100, now);
    return penalty;
  };
  std::uint64_t now = 1;
  for (const Principal& principal : {client(1), kPeer}) BOOST_TEST(burst(principal, now) == kPenaltyBurst + kCost);
  for (int pause = 0; pause < 5; ++pause) {
    now += kPause;
    BOOST_TEST(burst(client(1), now) == kSmallPenaltyBurst + kCost);
    BOOST_TEST(burst(kPeer, now) == kPenaltyBurst + kCost);  // a peer that catches up needs it
  }
  BOOST_TEST(burst(client(2), now) == kPenaltyBurst + kCost);
  BOOST_TEST(burst(client(1), now + kPause + kSmallBurstDurationNs) == kPenaltyBurst + kCost);
}

BOOST_AUTO_TEST_CASE(a_client_that_is_one_window_ahead_does_not_renew_its_silence) {
  AdmissionQueue<int> admission_queue;
  std::uint64_t now = 1;
  while (!admission_queue.refusal(client(1), 100, now)) admission_queue.penalize(client(1), kOverflowPenalty, 100, now);
  now += 1'000'000'000;
  for (std::size_t request = 0; request < kSessionWindow; ++request)
    admission_queue.penalize(client(1), kOverflowPenalty, 100, now);
  BOOST_TEST(!admission_queue.refusal(client(1), 100, now));
}

BOOST_AUTO_TEST_CASE(neither_a_suspended_process_nor_late_copies_silence_a_sender) {
  AdmissionQueue<int> admission_queue;
  admission_queue.penalize(kPeer, 60'000'000'000, 200, 1);
  for (int request = 0; request < 10'000; ++request) {
    admission_queue.penalize(client(1), kPenaltyRefundPerRequest, 200, 1);
    admission_queue.refund_penalty(client(1), kPenaltyRefundPerRequest);
  }
  BOOST_TEST((!admission_queue.refusal(kPeer, 100, 2) && !admission_queue.refusal(client(1), 100, 2)));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::admission_queue_test
