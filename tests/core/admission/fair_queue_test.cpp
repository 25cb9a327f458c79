// Whose turn it is, and who is refused when the queue is full.
#include "core/admission/fair_queue.hpp"

#include <boost/test/unit_test.hpp>
#include <map>

#include "tests/support/assertions.hpp"

namespace breakwater::fair_queue_test {
namespace {

using Queue = FairQueue<char, int>;
constexpr std::size_t kAmple = 1000;

// Serves `turns` items, each at its key's price, and counts them.
std::map<char, int> serve(Queue& queue, int turns, const std::map<char, std::uint64_t>& price) {
  std::map<char, int> served;
  for (int i = 0; i < turns; ++i) {
    const auto entry = queue.take();
    BOOST_REQUIRE(entry.has_value());
    ++served[entry->key];
    queue.charge(entry->key, price.at(entry->key));
  }
  return served;
}

BOOST_AUTO_TEST_SUITE(fair_queue)

BOOST_AUTO_TEST_CASE(one_key_is_served_in_order) {
  Queue queue(kAmple);
  for (int i = 0; i < 3; ++i) queue.push('a', i, 1);
  for (int i = 0; i < 3; ++i) BOOST_TEST(queue.take()->item == i);
  BOOST_TEST(!queue.take());
  BOOST_TEST(queue.empty());
}

BOOST_AUTO_TEST_CASE(keys_share_the_work_and_not_the_items) {
  Queue queue(kAmple);
  for (int i = 0; i < 200; ++i) {
    queue.push('a', i, 1);
    queue.push('b', i, 1);
  }
  const auto served = serve(queue, 110, {{'a', 10}, {'b', 1}});
  BOOST_TEST(served.at('a') == 10);
  BOOST_TEST(served.at('b') == 100);
}

BOOST_AUTO_TEST_CASE(an_occasional_key_goes_first) {
  Queue queue(kAmple);
  for (int i = 0; i < 100; ++i) queue.push('f', i, 1);
  for (int i = 0; i < 30; ++i) {
    serve(queue, 2, {{'f', 10}});
    queue.push('v', i, 1);
    const auto entry = queue.take();
    BOOST_TEST(entry->key == 'v');
    queue.charge('v', 1);
  }
}

// A key with one item at a time has always left the queue when it is charged.
BOOST_AUTO_TEST_CASE(a_key_that_leaves_before_it_is_charged_still_owes) {
  Queue queue(kAmple);
  for (int i = 0; i < 500; ++i) queue.push('a', i, 1);
  int heavy = 0;
  queue.push('h', 0, 1);
  for (int i = 0; i < 400; ++i) {
    const auto entry = queue.take();
    heavy += entry->key == 'h';
    queue.charge(entry->key, entry->key == 'h' ? 100 : 1);
    if (entry->key == 'h') queue.push('h', i, 1);
  }
  BOOST_TEST(heavy <= 5);
  BOOST_TEST(heavy >= 3);
}

BOOST_AUTO_TEST_CASE(debts_end_when_nobody_waits) {
  Queue queue(kAmple);
  queue.push('a', 1, 1);
  queue.push('b', 1, 1);
  serve(queue, 1, {{'a', 1'000'000}});
  serve(queue, 1, {{'b', 1}});
  queue.push('b', 2, 1);
  queue.push('a', 2, 1);
  const auto served = serve(queue, 2, {{'a', 1}, {'b', 1}});
  BOOST_TEST(served.at('a') == 1);
}

BOOST_AUTO_TEST_CASE(the_key_that_holds_most_loses_its_latest_items_until_all_fit) {
  Queue queue(10);
  for (int i = 0; i < 10; ++i) queue.push('g', i, 1);
  BOOST_TEST(!queue.evict());
  queue.push('m', 100, 3);
  for (const int latest : {9, 8, 7}) BOOST_TEST(queue.evict().value().item == latest);
  BOOST_TEST(!queue.evict());
}

BOOST_AUTO_TEST_CASE(dropped_items_free_capacity_and_an_only_item_always_fits) {
  Queue queue(10);
  for (int i = 0; i < 10; ++i) queue.push('a', i, 1);
  queue.drop('a');
  queue.drop('c');
  queue.push('b', 0, 5000);
  BOOST_TEST(!queue.evict());
  BOOST_TEST(queue.take().value().key == 'b');
  BOOST_TEST(queue.empty());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::fair_queue_test
