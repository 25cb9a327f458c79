// A lookup has a constant cost, even if an attacker chose the keys.
#include "core/hash_map.hpp"

#include <boost/test/unit_test.hpp>

namespace breakwater::hash_map_test {

BOOST_AUTO_TEST_SUITE(hash_map)

// A desk chooses its booking numbers. With the standard hash, all multiples of the table's size share one bucket.
BOOST_AUTO_TEST_CASE(chosen_numbers_do_not_crowd) {
  constexpr std::uint64_t kNumbers = 10'000;
  std::unordered_map<std::uint64_t, int> standard;
  for (std::uint64_t n = 0; n < kNumbers; ++n) standard[n] = 0;
  const std::uint64_t size = standard.bucket_count();

  HashMap<std::uint64_t, int> crowded;
  HashMap<std::uint64_t, int, SecretHash> spread(SecretHash{0x5eed});
  for (std::uint64_t n = 0; n < kNumbers; ++n) crowded[n * size] = spread[n * size] = 0;
  BOOST_TEST(crowded.max_bucket_size() == kNumbers);
  BOOST_TEST(spread.max_bucket_size() < 16u);
}

// The numbers of one run are neighbours. A desk may fill whole runs, and choose where they begin.
BOOST_AUTO_TEST_CASE(chosen_runs_do_not_crowd) {
  for (const std::uint64_t step : {64ull, 64ull * 10'273, 1ull << 32, 1ull << 56}) {
    HashMap<std::uint64_t, int, SecretHash> spread(SecretHash{0x5eed});
    for (std::uint64_t n = 0; n < 10'000; ++n) spread[n / SecretHash::kRun * step + n % SecretHash::kRun] = 0;
    BOOST_TEST(spread.max_bucket_size() < 16u, step);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::hash_map_test
