// What one peer or client can take from the others.
#include "core/admission/admission_queue.hpp"

#include <boost/test/unit_test.hpp>
#include <map>

#include "core/sessions.hpp"

namespace breakwater::intake_test {
namespace {

const Payer kPeer = Payer::of(ReplicaId(1)), kOtherPeer = Payer::of(ReplicaId(2));
Payer client(std::uint32_t id) { return Payer::of(ClientId(id)); }

// Serves `turns` inputs, each at the cost that it names.
std::map<Payer, int> serve(Intake<int>& intake, int turns) {
  std::map<Payer, int> served;
  for (int i = 0; i < turns; ++i) {
    const auto entry = intake.take();
    BOOST_REQUIRE(entry.has_value());
    ++served[entry->key];
    intake.charge(entry->key, static_cast<std::uint64_t>(entry->item));
  }
  return served;
}

void fill(Intake<int>& intake, const Payer& payer, int inputs, int cost) {
  for (int i = 0; i < inputs; ++i) intake.push(payer, cost, 1, 0);
}

BOOST_AUTO_TEST_SUITE(intake)

BOOST_AUTO_TEST_CASE(all_clients_together_weigh_as_much_as_one_peer) {
  Intake<int> intake;
  fill(intake, kPeer, 1000, 10);
  for (std::uint32_t c = 0; c < 10; ++c) fill(intake, client(c), 500, 10);
  auto served = serve(intake, 1000);
  BOOST_TEST(served[kPeer] == 500);
  for (std::uint32_t c = 0; c < 10; ++c) BOOST_TEST(served[client(c)] == 50);
}

BOOST_AUTO_TEST_CASE(a_client_that_floods_takes_nothing_from_the_votes) {
  Intake<int> intake;
  for (std::uint32_t c = 0; c < 10; ++c) fill(intake, client(c), 700, 50);
  for (int round = 0; round < 100; ++round) {
    serve(intake, 10);
    fill(intake, kPeer, 1, 50);
    fill(intake, kOtherPeer, 1, 50);
    const auto served = serve(intake, 2);
    BOOST_TEST(served.contains(kPeer));
    BOOST_TEST(served.contains(kOtherPeer));
  }
}

// One payer sends costly inputs now and then, and another sends cheap ones endlessly. Each gets half of the time.
BOOST_AUTO_TEST_CASE(time_is_shared_and_not_turns) {
  Intake<int> intake;
  fill(intake, client(1), 10, 1000);
  fill(intake, client(2), 5000, 10);
  const auto served = serve(intake, 505);
  BOOST_TEST(served.at(client(1)) >= 5);
  BOOST_TEST(served.at(client(1)) <= 6);
}

BOOST_AUTO_TEST_CASE(who_fills_the_room_is_refused) {
  Intake<int> intake({100, 1000});
  for (int i = 0; i < 100; ++i) BOOST_TEST(!intake.push(client(1), 1, 1, 0));
  BOOST_TEST((intake.push(client(2), 1, 1, 0) == RejectReason::overloaded));
  BOOST_TEST(serve(intake, 2).contains(client(2)));
}

BOOST_AUTO_TEST_CASE(a_client_has_few_large_ones_waiting) {
  Intake<int> intake;
  constexpr std::size_t kLarge = 240 * 1024;
  int taken = 0;
  while (!intake.push(client(1), 1, kLarge, 0)) ++taken;
  BOOST_TEST(taken == 17);
  BOOST_TEST((intake.refusal(client(1), kLarge, 0) == RejectReason::overloaded));
  BOOST_TEST(!intake.refusal(client(2), kLarge, 0));
  for (int i = 0; i < 100; ++i) BOOST_TEST(!intake.push(kPeer, 1, kLarge, 0));
  BOOST_TEST((intake.refusal(kPeer, 16 << 20, 0) == RejectReason::overloaded));
  BOOST_TEST(!intake.refusal(kOtherPeer, 16 << 20, 0));
}

BOOST_AUTO_TEST_CASE(faults_silence_their_channel_and_drop_what_waits) {
  Intake<int> intake;
  fill(intake, kPeer, 5, 1);
  fill(intake, kOtherPeer, 5, 1);
  for (std::uint32_t i = 0; i < Penalties::kBorne; ++i) BOOST_TEST(intake.fault(kPeer, 0) == 0u);
  BOOST_TEST(intake.fault(kPeer, 0) == 5u);
  BOOST_TEST((intake.push(kPeer, 1, 1, 1) == RejectReason::throttled));
  BOOST_TEST(intake.size() == 5u);
  BOOST_TEST(!intake.push(kPeer, 1, 1, Penalties::kFirst));
}

// Each flooder always has an input of 0.1 ms ready. Returns the share of 100 s that they get together.
double share_of(Intake<int>& intake, const std::vector<Payer>& flooders) {
  constexpr std::uint64_t kCost = 100'000, kSteps = 1'000'000;
  double served = 0;
  for (std::uint64_t step = 0; step < kSteps; ++step) {
    const Payer& payer = flooders[step % flooders.size()];
    if (intake.refusal(payer, 100, step * kCost)) continue;
    intake.waste(payer, kCost, 100, step * kCost);
    ++served;
  }
  return served / kSteps;
}

BOOST_AUTO_TEST_CASE(useless_input_gets_a_small_share_even_of_an_idle_processor) {
  Intake<int> intake;
  std::vector<Payer> desks;
  for (std::uint32_t id = 1; id <= 40; ++id) desks.push_back(client(id));
  for (const double share : {share_of(intake, {kPeer}), share_of(intake, desks)})
    BOOST_TEST((share > 0.04 && share < 0.08), share);
  BOOST_TEST(!intake.refusal(kOtherPeer, 100, 0));
  // Beside all those desks, another one may still repeat a window of requests.
  constexpr std::uint64_t kAfterwards = 100'000'000'000;
  for (int request = 0; request < 256; ++request) intake.waste(client(41), 50'000, 200, kAfterwards);
  BOOST_TEST(!intake.refusal(client(41), 100, kAfterwards));
}

BOOST_AUTO_TEST_CASE(a_pause_in_a_flood_earns_a_client_only_a_small_burst) {
  constexpr std::uint64_t kCost = 100'000, kPause = 2'000'000'000;
  Intake<int> intake;
  const auto burst = [&](const Payer& payer, std::uint64_t now) {
    std::uint64_t wasted = 0;
    for (; !intake.refusal(payer, 100, now); wasted += kCost) intake.waste(payer, kCost, 100, now);
    return wasted;
  };
  std::uint64_t now = 1;
  for (const Payer& payer : {client(1), kPeer}) BOOST_TEST(burst(payer, now) == kWasteBurst + kCost);
  for (int pause = 0; pause < 5; ++pause) {
    now += kPause;
    BOOST_TEST(burst(client(1), now) == kSmallWasteBurst + kCost);
    BOOST_TEST(burst(kPeer, now) == kWasteBurst + kCost);  // a peer that catches up needs it
  }
  BOOST_TEST(burst(client(2), now) == kWasteBurst + kCost);
  BOOST_TEST(burst(client(1), now + kPause + kSmallBurstLasts) == kWasteBurst + kCost);
}

BOOST_AUTO_TEST_CASE(a_client_that_is_one_window_ahead_does_not_renew_its_silence) {
  Intake<int> intake;
  std::uint64_t now = 1;
  while (!intake.refusal(client(1), 100, now)) intake.waste(client(1), kWasteOfOverflow, 100, now);
  now += 1'000'000'000;
  for (std::size_t request = 0; request < kSessionWindow; ++request)
    intake.waste(client(1), kWasteOfOverflow, 100, now);
  BOOST_TEST(!intake.refusal(client(1), 100, now));
}

BOOST_AUTO_TEST_CASE(neither_a_suspended_process_nor_late_copies_silence_a_sender) {
  Intake<int> intake;
  intake.waste(kPeer, 60'000'000'000, 200, 1);
  for (int request = 0; request < 10'000; ++request) {
    intake.waste(client(1), kWastePerRequest, 200, 1);
    intake.forgive_waste(client(1), kWastePerRequest);
  }
  BOOST_TEST((!intake.refusal(kPeer, 100, 2) && !intake.refusal(client(1), 100, 2)));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::intake_test
