// Long answers that clients ask for again.
#include "replica/duplicate_request_queue.hpp"

#include <boost/test/unit_test.hpp>

#include "crypto/batch.hpp"

namespace breakwater::duplicate_request_queue_test {
namespace {

RequestPtr request(std::uint32_t client, std::uint64_t number) {
  return std::make_shared<const Request>(make_request(ClientId(client), RequestNumber(number), {}, {}));
}

BOOST_AUTO_TEST_SUITE(repeated_requests)

BOOST_AUTO_TEST_CASE(a_long_answer_takes_the_budget_of_several_ticks) {
  DuplicateRequestQueue repeated;
  int answers = 0;
  for (int tick = 0; tick < 100; ++tick) {
    repeated.add(request(1, 1), 10 * kRepeatedAnswersPerTick);
    while (repeated.next() != nullptr) ++answers;
    repeated.tick();
  }
  BOOST_TEST(answers == 10);
}

BOOST_AUTO_TEST_CASE(a_request_waits_once) {
  DuplicateRequestQueue repeated;
  BOOST_TEST(repeated.add(request(1, 1), 1));
  BOOST_TEST(!repeated.add(request(1, 1), 1));
  BOOST_TEST(repeated.holds(*request(1, 1)));
  BOOST_TEST(repeated.next() != nullptr);
  BOOST_TEST(repeated.next() == nullptr);
  BOOST_TEST(!repeated.holds(*request(1, 1)));
}

BOOST_AUTO_TEST_CASE(a_modest_client_passes_a_flood) {
  DuplicateRequestQueue repeated;
  for (std::uint64_t n = 1; n <= 2 * kMaxRepeatedRequests; ++n) repeated.add(request(1, n), kRepeatedAnswersPerTick);
  BOOST_TEST(!repeated.holds(*request(1, 2 * kMaxRepeatedRequests)));
  repeated.add(request(2, 1), kRepeatedAnswersPerTick);
  BOOST_TEST(repeated.next()->client.value == 1u);
  repeated.tick();
  BOOST_TEST(repeated.next()->client.value == 2u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::duplicate_request_queue_test
