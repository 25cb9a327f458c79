// When a client sends a request to all replicas at once.
#include "sdk/client/confidence.hpp"

#include <boost/test/unit_test.hpp>

namespace breakwater::confidence_test {
namespace {

using enum Confidence::Help;

// Counts how many of the next `requests` go to only one replica. One in `good` of those, or none, is answered in time.
int told_one(Confidence& confidence, int requests, int good) {
  int alone = 0;
  for (int i = 0; i < requests; ++i) {
    if (confidence.is_given()) confidence.judge(good != 0 && ++alone % good == 0 ? none : needed);
  }
  return alone;
}

BOOST_AUTO_TEST_SUITE(confidence)

BOOST_AUTO_TEST_CASE(a_late_answer_now_and_then_changes_nothing) {
  Confidence confidence;
  for (int i = 0; i < 10'000; ++i) {
    BOOST_REQUIRE(confidence.is_given());
    confidence.judge(i % 40 != 0 ? unclear : needed);
  }
}

BOOST_AUTO_TEST_CASE(a_replica_that_is_not_enough_is_seldom_tried) {
  for (const int good : {2, 3, 4, 8}) {
    Confidence confidence;
    const int alone = told_one(confidence, 10'000, good);
    BOOST_TEST(alone < 100, good << ": " << alone);
    // The client notices when one replica is enough again.
    BOOST_TEST(told_one(confidence, 2 * Confidence::kLongest, 1) >= Confidence::kLongest);
  }
}

// Many requests in flight are late together. That counts as one failure.
BOOST_AUTO_TEST_CASE(what_was_under_way_before_counts_once) {
  Confidence confidence;
  for (int i = 0; i < 200; ++i) BOOST_TEST(confidence.is_given());
  for (int i = 0; i < 200; ++i) confidence.judge(needed);
  BOOST_TEST(told_one(confidence, Confidence::kShortest, 1) == 0);
  // The client tries a single replica again with only one request.
  BOOST_TEST(confidence.is_given());
  for (int i = 0; i < 10; ++i) BOOST_TEST(!confidence.is_given());
  confidence.judge(none);
  BOOST_TEST((confidence.is_given() && confidence.is_given()));
}

// Otherwise the client would skip the test, and a whole window of requests would be late again.
BOOST_AUTO_TEST_CASE(what_was_under_way_before_restores_no_confidence) {
  Confidence confidence;
  for (int i = 0; i < 64; ++i) BOOST_TEST(confidence.is_given());
  for (int i = 0; i < 64; ++i) confidence.judge(i >= 60 ? none : needed);
  BOOST_TEST(told_one(confidence, Confidence::kShortest, 1) == 0);
  BOOST_TEST((confidence.is_given() && !confidence.is_given()));
}

BOOST_AUTO_TEST_CASE(a_test_that_went_to_all_replicas_has_failed) {
  Confidence confidence;
  for (int i = 0; i < 64; ++i) BOOST_TEST(confidence.is_given());
  for (int i = 0; i < 64; ++i) confidence.judge(needed);
  BOOST_TEST(told_one(confidence, Confidence::kShortest, 1) == 0);
  BOOST_TEST(confidence.is_given());
  confidence.judge(unclear);
  BOOST_TEST(told_one(confidence, 2 * Confidence::kShortest, 1) == 0);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::confidence_test
