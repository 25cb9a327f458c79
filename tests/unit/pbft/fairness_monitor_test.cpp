// Which slots unfairly leave out a client.
#include <boost/test/unit_test.hpp>

#include "crypto/batch.hpp"
#include "pbft/liveness/fairness_monitor.hpp"

namespace breakwater::fairness_monitor_test {
namespace {

class Slots {
 public:
  explicit Slots(std::uint32_t places = 64) : turns_(places) {}

  // Checks a slot with the given number of requests from each client, while the clients in `left_out` wait.
  bool is_fair(const std::map<std::uint32_t, int>& requests, const std::vector<ClientId>& left_out,
               std::size_t bytes = 10) {
    std::vector<RequestPtr> all;
    for (const auto& [client, count] : requests) {
      for (int i = 0; i < count; ++i) {
        const RequestNumber number(++number_);
        all.push_back(std::make_shared<Request>(make_request(ClientId(client), number, Bytes(bytes), {})));
      }
    }
    turns_.proposed(*make_batch(AgreedTime(1), std::move(all)), left_out);
    return !turns_.is_unfair();
  }
  // Checks many such slots, and counts the unfair ones.
  int unfair(const std::map<std::uint32_t, int>& requests, const std::vector<ClientId>& left_out,
             std::size_t bytes = 10) {
    int unfair = 0;
    for (int slot = 0; slot < kMany; ++slot) unfair += !is_fair(requests, left_out, bytes);
    return unfair;
  }
  static constexpr int kMany = 100;

 private:
  pbft::FairnessMonitor turns_;
  std::uint64_t number_ = 0;
};

std::vector<ClientId> clients(std::uint32_t first, std::uint32_t last) {
  std::vector<ClientId> all;
  for (std::uint32_t id = first; id <= last; ++id) all.emplace_back(id);
  return all;
}
std::map<std::uint32_t, int> each(std::uint32_t first, std::uint32_t last, int requests) {
  std::map<std::uint32_t, int> all;
  for (std::uint32_t id = first; id <= last; ++id) all.emplace(id, requests);
  return all;
}

}  // namespace

BOOST_AUTO_TEST_SUITE(fairness_monitor)

BOOST_AUTO_TEST_CASE(a_slot_that_leaves_somebody_out_is_full) {
  BOOST_TEST(Slots().unfair({{1, 3}}, {}) == 0);
  BOOST_TEST(Slots().unfair({{1, 3}}, {ClientId(2)}) == Slots::kMany);
  BOOST_TEST(Slots().unfair(each(1, 3, 2), clients(1, 3)) == Slots::kMany);  // served, and still left out
  BOOST_TEST(Slots().unfair(each(1, 4, 8), clients(1, 4)) == 0);
  BOOST_TEST(Slots().unfair(each(1, 4, 3), clients(1, 4), 8'000) == 0);          // full by its bytes
  BOOST_TEST(Slots().unfair({{1, 4}}, {ClientId(2)}, 240'000) == Slots::kMany);  // large requests do not fill it
}

// Accomplices fill all slots.
BOOST_AUTO_TEST_CASE(a_client_that_is_left_out_has_a_quarter_of_an_even_share) {
  BOOST_TEST(Slots().unfair({{1, 60}, {2, 4}}, {ClientId(2)}) > 90);
  BOOST_TEST(Slots().unfair({{1, 56}, {2, 8}}, {ClientId(2)}) == 0);
  BOOST_TEST(Slots().unfair({{1, 56}, {2, 8}}, {ClientId(1)}) == 0);  // it has more than fits
  BOOST_TEST(Slots().unfair(each(1, 4, 16), clients(5, 20)) > 80);
  // Now and then, some of the other clients get one request each into a slot.
  Slots rounds;
  int unfair = 0;
  for (std::uint32_t slot = 0; slot < 100; ++slot) {
    std::map<std::uint32_t, int> requests = each(1, 2, 28);
    if (slot % 5 == 4) requests.merge(each(slot % 2 == 0 ? 3 : 11, slot % 2 == 0 ? 10 : 18, 1));
    unfair += !rounds.is_fair(requests, clients(3, 18));
  }
  BOOST_TEST(unfair > 80);
}

// With many clients, a quarter of an even share is small. Still, no client may wait while others get several turns.
BOOST_AUTO_TEST_CASE(nobody_is_passed_over_for_several_turns) {
  BOOST_TEST(Slots().unfair(each(1, 4, 16), clients(5, 20)) >= Slots::kMany - 2);
  Slots rounds;
  int unfair = 0;
  for (std::uint32_t slot = 0; slot < 100; ++slot) {  // all are served at once, after some slots without any
    unfair += !rounds.is_fair(each(1, slot % 10 == 9 ? 20 : 4, slot % 10 == 9 ? 3 : 16),
                              slot % 10 == 9 ? std::vector<ClientId>() : clients(5, 20));
  }
  BOOST_TEST(unfair >= 70);
}

// With more clients than a slot has places, each client waits for a few slots.
BOOST_AUTO_TEST_CASE(clients_may_take_turns) {
  for (const std::size_t bytes : {std::size_t{10}, std::size_t{8'000}}) {
    Slots rotation;
    const std::uint32_t places = bytes == 10 ? 32 : 12;
    for (std::uint32_t slot = 0; slot < 200; ++slot) {
      const std::uint32_t first = slot % 5 * places + 1;
      std::vector<ClientId> left_out = clients(1, 5 * places);
      std::erase_if(left_out, [&](ClientId client) { return client.value >= first && client.value < first + places; });
      BOOST_REQUIRE(rotation.is_fair(each(first, first + places - 1, 1), left_out, bytes));
    }
  }
}

// Only client 1 has told this backup of its requests.
BOOST_AUTO_TEST_CASE(clients_that_wait_only_at_the_primary_take_turns_too) {
  Slots rotation;
  for (std::uint32_t slot = 0; slot < 400; ++slot) {
    const std::uint32_t first = slot % 20 * 64 + 1;
    BOOST_REQUIRE(rotation.is_fair(each(first, first + 63, 1), {ClientId(1)}));
  }
}

// Half of a short slot is for clients with few requests, and the others share the rest.
BOOST_AUTO_TEST_CASE(small_clients_may_go_first) {
  Slots slots;
  for (std::uint32_t slot = 0; slot < 200; ++slot) {
    std::map<std::uint32_t, int> requests = {{1, 16}};
    requests.merge(each(slot % 3 * 16 + 2, slot % 3 * 16 + 17, 1));
    BOOST_REQUIRE(slots.is_fair(requests, clients(2, 49)));
  }
}

BOOST_AUTO_TEST_CASE(where_a_slot_has_one_place_clients_take_turns) {
  Slots rotation(1);
  for (std::uint32_t slot = 0; slot < 600; ++slot) {
    std::vector<ClientId> left_out = clients(1, 6);
    std::erase(left_out, ClientId(slot % 6 + 1));
    BOOST_REQUIRE(rotation.is_fair({{slot % 6 + 1, 1}}, left_out));
  }
  Slots unfair(1);
  for (int i = 0; i < 3; ++i) unfair.unfair({{1, 1}}, clients(2, 6));
  BOOST_TEST(!unfair.is_fair({{1, 1}}, clients(2, 6)));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::fairness_monitor_test
