// Whose turn it is, and who is refused when the queue is full.
#include "core/admission/fair_queue.hpp"

#include <boost/test/unit_test.hpp>
#include <map>

namespace breakwater::fair_queue_test {
namespace {

using Queue = FairQueue<char, int>;
constexpr Queue::Capacity kAmple{1000, 1000};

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
  for (int i = 0; i < 3; ++i) BOOST_TEST(!queue.push('a', i, 1));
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
  for (int i = 0; i < 400; ++i) {
    if (queue.size_of('h') == 0) queue.push('h', i, 1);
    const auto entry = queue.take();
    heavy += entry->key == 'h';
    queue.charge(entry->key, entry->key == 'h' ? 100 : 1);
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

BOOST_AUTO_TEST_CASE(the_key_that_holds_most_is_refused) {
  Queue queue({10, 1000});
  for (int i = 0; i < 10; ++i) BOOST_TEST(!queue.push('g', i, 1));
  const auto refused = queue.push('m', 0, 1);
  BOOST_REQUIRE(refused.has_value());
  BOOST_TEST(refused->key == 'g');
  BOOST_TEST(refused->item == 9);
  BOOST_TEST(queue.push('g', 10, 1)->item == 10);
  BOOST_TEST(queue.size() == 10u);
}

BOOST_AUTO_TEST_CASE(bytes_count_against_the_capacity_too) {
  Queue queue({1000, 100});
  for (int i = 0; i < 50; ++i) queue.push('m', i, 1);
  BOOST_TEST(!queue.push('g', 0, 50));
  BOOST_TEST(queue.push('m', 50, 1)->key == 'm');  // 'm' holds as many bytes as 'g', and more items
  BOOST_TEST(queue.push('g', 1, 50)->item == 1);
  Queue empty({1000, 100});
  BOOST_TEST(!empty.push('g', 0, 5000));  // a single item always fits
}

BOOST_AUTO_TEST_CASE(dropped_items_free_capacity) {
  Queue queue({10, 1000});
  for (int i = 0; i < 10; ++i) queue.push(i % 2 == 0 ? 'a' : 'b', i, 1);
  BOOST_TEST(queue.drop('a') == 5u);
  BOOST_TEST(queue.drop('a') == 0u);
  BOOST_TEST(queue.drop('c') == 0u);
  BOOST_TEST(queue.size() == 5u);
  BOOST_TEST(queue.keys() == 1u);
  for (int i = 0; i < 5; ++i) BOOST_TEST(!queue.push('b', i, 1));
  BOOST_TEST(queue.take()->key == 'b');
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::fair_queue_test
