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

BOOST_AUTO_TEST_CASE(the_key_decides_the_buckets) {
  std::vector<std::string> names;
  for (int i = 0; i < 100; ++i) names.push_back(std::to_string(i));
  BOOST_TEST(in_same_bucket(1, 1, names) == names.size());
  for (const std::uint64_t other_seed : {2ull, 1ull + (1ull << 63)})
    BOOST_TEST(in_same_bucket(1, other_seed, names) < 3u);
}

BOOST_AUTO_TEST_CASE(a_key_keeps_its_first_value_until_it_is_extracted) {
  HashMap<int> map(hash_key_from(1));
  BOOST_TEST(map.insert("A-1", 1).second);
  const auto [value, is_new] = map.insert("A-1", 2);
  BOOST_TEST((!is_new && *value == 1));
  BOOST_TEST(map.find(std::string_view("A-1")) == value);
  BOOST_TEST(map.extract("A-1") == 1);
  BOOST_TEST(map.find(std::string_view("A-1")) == nullptr);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::hash_map_test
