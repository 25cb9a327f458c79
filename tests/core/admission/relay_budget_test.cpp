#include "core/admission/relay_budget.hpp"

#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"

namespace breakwater::relay_budget_test {
namespace {

constexpr TokenBuckets::Time kSecond = 1'000'000'000;

Request request_of(std::uint32_t client, std::size_t bytes) {
  Request request;
  request.client = ClientId(client);
  request.body.resize(bytes);
  return request;
}

BOOST_AUTO_TEST_SUITE(relay_budget)

BOOST_AUTO_TEST_CASE(requests_that_execute_cost_nothing) {
  RelayBudget budget;
  const Request request = request_of(1, kMaxRequestBodyBytes);
  for (int i = 0; i < 10'000; ++i) {
    budget.relayed(request);
    BOOST_REQUIRE(budget.allows(ClientId(1)));
    budget.executed(request);
  }
}

// Each liar has a long request relayed as often as it may, and a short one executed in its place.
BOOST_AUTO_TEST_CASE(the_receiver_never_throttles_the_relays_of_many_liars) {
  RelayBudget budget;
  TokenBuckets receiver;
  const Principal backup = Principal::of(ReplicaId(1));
  for (TokenBuckets::Time now = 0; now < 60 * kSecond; now += kSecond / 100) {
    budget.tick(now);
    for (std::uint32_t liar = 100; liar < 300; ++liar) {
      if (!budget.allows(ClientId(liar))) continue;
      budget.relayed(request_of(liar, kMaxRequestBodyBytes));
      budget.executed(request_of(liar, 1));
      receiver.drain(backup, InputWork{kMaxRequestBodyBytes}.price(), now);
    }
    BOOST_REQUIRE(!receiver.is_empty(backup, now));
    BOOST_REQUIRE(budget.allows(ClientId(1)));
  }
}

BOOST_AUTO_TEST_CASE(a_small_debt_is_soon_repaid_beside_a_large_one) {
  RelayBudget budget;
  while (budget.allows(ClientId(2))) budget.relayed(request_of(2, kMaxRequestBodyBytes));
  for (int i = 0; i < 10; ++i) budget.relayed(request_of(2, kMaxRequestBodyBytes));
  budget.relayed(request_of(1, 100));
  BOOST_TEST(!budget.allows(ClientId(1)));

  budget.tick(kSecond / 100);
  BOOST_TEST(budget.allows(ClientId(1)));
  BOOST_TEST(!budget.allows(ClientId(2)));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::relay_budget_test
