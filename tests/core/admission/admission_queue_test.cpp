// What one peer or client can take from the others.
#include "core/admission/admission_queue.hpp"

#include <boost/test/unit_test.hpp>
#include <map>

#include "core/sessions/sessions.hpp"
#include "crypto/batch.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::admission_queue_test {
namespace {

using Time = TokenBuckets::Time;
constexpr Time kMs = 1'000'000, kSecond = 1000 * kMs;

const Principal kPeer = Principal::of(ReplicaId(1)), kOtherPeer = Principal::of(ReplicaId(2));
Principal client(std::uint32_t id) { return Principal::of(ClientId(id)); }

// Serves `turns` inputs, each at the cost that it names.
std::map<Principal, int> serve(AdmissionQueue<int>& admission_queue, int turns) {
  std::map<Principal, int> served;
  for (int i = 0; i < turns; ++i) {
    const auto entry = admission_queue.take(0);
    BOOST_REQUIRE(entry.has_value());
    ++served[entry->key];
    admission_queue.charge(entry->key, entry->item.item);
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

BOOST_AUTO_TEST_CASE(memory_is_capped_at_the_cost_of_the_sender_that_holds_most) {
  for (const std::size_t bytes : {std::size_t{1}, kMaxRequestBodyBytes}) {
    AdmissionQueue<int> queue;
    std::size_t dropped = 0;
    queue.on_drop = [&](RejectReason reason) { dropped += reason == RejectReason::overloaded ? 1 : 0; };
    const std::size_t fitting = kMaxWaitingInputBytes / std::max(bytes, kMinInputBytes);
    for (std::size_t i = 0; i < fitting; ++i) queue.push(client(1), 1, bytes, 0);
    BOOST_TEST(dropped == 0u);
    queue.push(kPeer, 1, kMaxWaitingInputBytes / 4, 0);
    BOOST_TEST(dropped == fitting / 4);
    BOOST_TEST(serve(queue, 2).contains(kPeer));
  }
}

// A sender whose inputs come at even intervals, and are all useless.
struct Sender {
  explicit Sender(Principal who) : principal(who) {
    queue.on_drop = [this](RejectReason) { ++dropped; };
    queue.on_flood = [this](const Principal&, Time time) { disconnections.push_back(time); };
  }
  void send(const InputWork& work, std::size_t inputs, Time duration) {
    for (std::size_t i = 0; i < inputs; ++i, now += duration / static_cast<Time>(inputs)) {
      if (!queue.admits(principal, work.bytes, now)) continue;
      queue.drain(principal, work, now);
      spent += work.price();
    }
  }
  Principal principal;
  AdmissionQueue<int> queue;
  Time now{}, spent{};
  std::size_t dropped = 0;
  std::vector<Time> disconnections;
};

BOOST_AUTO_TEST_CASE(useless_input_gets_a_small_share_even_of_an_idle_processor) {
  for (const InputWork work : {InputWork{200, 4}, InputWork{200, 0, 500'000}}) {
    Sender sender(kPeer);
    sender.send(work, 20'000, 20 * kSecond);
    BOOST_TEST(sender.spent > 400 * kMs);
    BOOST_TEST(sender.spent < TokenBuckets::kCapacity + 410 * kMs);
    BOOST_TEST(sender.disconnections.empty());
    BOOST_TEST(sender.queue.admits(kOtherPeer, 200, sender.now));
  }
}

BOOST_AUTO_TEST_CASE(an_empty_bucket_drops_what_waits_until_it_refills) {
  Sender sender(client(1));
  fill(sender.queue, client(1), 5, 1);
  sender.queue.drain(client(1), {.signatures = 4000}, 0);
  BOOST_TEST(!sender.queue.take(0));
  BOOST_TEST(sender.dropped == 5u);
  BOOST_TEST(sender.queue.admits(client(1), 200, 10 * kMs));
}

BOOST_AUTO_TEST_CASE(a_flood_that_is_costly_to_drop_is_disconnected_once_until_its_debt_is_paid) {
  Sender sender(client(1));
  sender.send({1'000'000}, 2000, 2 * kSecond);
  BOOST_TEST(sender.disconnections == std::vector{TokenBuckets::kRefillTime});
  BOOST_TEST(sender.queue.admits(client(1), 200, sender.now + TokenBuckets::kRefillTime));
}

BOOST_AUTO_TEST_CASE(sixty_four_processes_repeat_full_windows_and_search_for_a_leader) {
  Sender sender(client(1));
  for (Time pause = 500 * kMs; pause < 8 * kSecond; pause *= 2) {
    sender.send({200}, kMaxSessions * kSessionWindow, 0);
    sender.send({40, 0, 2000}, kMaxSessions * static_cast<std::size_t>(pause / (100 * kMs)), pause);
  }
  BOOST_TEST(sender.dropped == 0u);
}

// The clock stands still, as on an infinitely fast machine.
BOOST_AUTO_TEST_CASE(what_executes_pays_for_its_late_copies) {
  const Bytes body = encode_commands({Bytes(1000)});
  const auto request = std::make_shared<const Request>(make_request(ClientId(1), RequestNumber(1), body, {}));
  const BatchPtr batch = make_batch(AgreedTime(1), std::vector<RequestPtr>(64, request));
  Sender desk(client(1)), peer(kPeer);
  for (int slot = 0; slot < 20'000; ++slot) {
    desk.send({60}, 1, 0);                         // an authenticator
    desk.send({body.size() + 100}, 10, 0);         // repeats while the request waits
    desk.send({body.size() + 100, 1, 500}, 1, 0);  // a late copy, which is checked and answered
    desk.queue.executed(*request, 1);
    peer.send({200}, 2, 0);                 // late votes
    peer.send({200, 1}, 1, 0);              // a checkpoint vote
    peer.send({body.size() + 200}, 64, 0);  // late relays
    peer.queue.executed(batch, Quorums::byzantine(4));
  }
  BOOST_TEST(desk.dropped + peer.dropped == 0u);
}

BOOST_AUTO_TEST_CASE(a_replica_that_is_behind_charges_only_for_checks_and_answers) {
  Sender sender(kPeer);
  sender.queue.is_behind = true;
  sender.send({kMaxBatchBytes}, 10'000, kSecond);
  BOOST_TEST(sender.dropped == 0u);
  sender.send({200, 1}, 20'000, kSecond);
  BOOST_TEST(sender.dropped > 0u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::admission_queue_test
