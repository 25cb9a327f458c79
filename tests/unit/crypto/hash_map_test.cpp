// The hash of a table that others fill depends on a key that they do not know.
#include "crypto/hash_map.hpp"

#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <string>
#include <vector>

namespace breakwater::hash_map_test {
namespace {

constexpr std::size_t kBuckets = 10'007;

// Counts the inputs that have the same bucket under the keys of two seeds.
std::size_t in_same_bucket(std::uint64_t seed, std::uint64_t other_seed, const auto& inputs) {
  const KeyedHash one{hash_key_from(seed)}, other{hash_key_from(other_seed)};
  return static_cast<std::size_t>(std::ranges::count_if(
      inputs, [&](const auto& input) { return one(input) % kBuckets == other(input) % kBuckets; }));
}

}  // namespace

BOOST_AUTO_TEST_SUITE(hash_map)

BOOST_AUTO_TEST_CASE(the_key_decides_the_buckets_of_texts_and_numbers) {
  std::vector<std::string> names;
  std::vector<std::uint64_t> numbers;
  for (std::uint64_t i = 0; i < 100; ++i) {
    names.push_back(std::to_string(i));
    numbers.push_back(i * KeyedHash::kRun);
  }
  BOOST_TEST(in_same_bucket(1, 1, names) == names.size());
  BOOST_TEST(in_same_bucket(1, 1, numbers) == numbers.size());
  for (const std::uint64_t other_seed : {2ull, 1ull + (1ull << 63)}) {
    BOOST_TEST(in_same_bucket(1, other_seed, names) < 3u);
    BOOST_TEST(in_same_bucket(1, other_seed, numbers) < 3u);
  }
}

BOOST_AUTO_TEST_CASE(the_numbers_of_one_run_are_neighbours) {
  const KeyedHash keyed{hash_key_from(1)};
  const std::uint64_t first = 5 * KeyedHash::kRun;
  for (std::uint64_t i = 0; i < KeyedHash::kRun; ++i) BOOST_TEST(keyed(first + i) == keyed(first) + i);
  BOOST_TEST(keyed(first + KeyedHash::kRun) != keyed(first) + KeyedHash::kRun);
}

// A client may fill whole runs, and choose where they begin.
BOOST_AUTO_TEST_CASE(runs_spread_over_the_buckets) {
  const KeyedHash keyed{hash_key_from(0x5eed)};
  for (const std::uint64_t step : {64ull, 64'000ull, 1ull << 32, 1ull << 56}) {
    std::vector<unsigned> sizes(kBuckets);
    for (std::uint64_t n = 0; n < 10'000; ++n)
      ++sizes[keyed(n / KeyedHash::kRun * step + n % KeyedHash::kRun) % kBuckets];
    BOOST_TEST(std::ranges::max(sizes) < 16u, step);
  }
}

BOOST_AUTO_TEST_CASE(a_key_keeps_its_first_value_until_it_is_extracted) {
  HashMap<std::string, int> map(hash_key_from(1));
  BOOST_TEST(map.insert("A-1", 1).second);
  const auto [value, is_new] = map.insert("A-1", 2);
  BOOST_TEST((!is_new && *value == 1));
  BOOST_TEST(map.find(std::string_view("A-1")) == value);
  BOOST_TEST(map.extract("A-1") == 1);
  BOOST_TEST(map.find(std::string_view("A-1")) == nullptr);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::hash_map_test
