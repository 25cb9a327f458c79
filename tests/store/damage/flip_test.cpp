// Flips bytes of a replica's store, one at a time. The flip must have no effect, be repaired, or keep the replica from
// starting. flips_test.py makes the store, runs this program, and explains the variables of its environment.
#include <algorithm>
#include <array>
#include <boost/test/unit_test.hpp>
#include <chrono>
#include <cstdio>
#include <numeric>
#include <random>
#include <thread>

#include "store/lmdb/lmdb_check.hpp"
#include "tests/store/damage/file_map.hpp"
#include "tests/store/damage/flips.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::damage {
namespace {

constexpr std::size_t kPage = 4096;

std::string variable(const char* name) {
  const char* const value = std::getenv(name);
  BOOST_REQUIRE(value != nullptr, name << " is not set; run tests/store/damage/flips_test.py");
  return value;
}

// Cuts off the bytes after LMDB's last page: they are zeros that nobody reads.
Bytes pages_of(const std::filesystem::path& file) {
  Bytes content = testing::content_of_file(file);
  const FileCheck check = check_file(content);
  if (!check.sound()) BOOST_FAIL(check.problems().front());
  content.resize(check.pages * kPage);
  return content;
}

// Chooses `count` offsets, or all if the file has no more. First come the fields of both meta pages. Half of the others
// come from each area in turn, so that small areas get their share. The other half come from anywhere but free pages,
// which hold no stored data. The result is sorted and has no duplicates.
std::vector<std::size_t> sample(const std::vector<Area>& areas, std::size_t count, std::uint64_t seed) {
  std::vector<std::size_t> all(areas.size());
  std::iota(all.begin(), all.end(), 0);
  if (count >= all.size()) return all;
  std::array<std::vector<std::size_t>, kAreas> by_area;
  for (const std::size_t offset : all) by_area[static_cast<std::size_t>(areas[offset])].push_back(offset);

  std::mt19937_64 random(seed);
  std::set<std::size_t> chosen;
  for (const std::size_t page : {std::size_t{0}, std::size_t{1}}) {
    for (std::size_t byte = 0; byte < 152; byte += 2) chosen.insert(page * kPage + byte + random() % 2);
  }
  for (std::size_t turn = 0; chosen.size() < count; ++turn) {
    const std::vector<std::size_t>& from = turn % 2 == 0 ? by_area[turn / 2 % kAreas] : all;
    if (from.empty()) continue;
    const std::size_t offset = from[random() % from.size()];
    if (&from != &all || areas[offset] != Area::free_page) chosen.insert(offset);
  }
  return {chosen.begin(), chosen.end()};
}

using Tally = std::array<std::array<std::uint64_t, kVerdicts>, kAreas>;

void print(const Tally& table) {
  std::printf("%-22s %10s %10s %10s %10s %6s %6s\n", "area", "flips", "no effect", "repaired", "clean stop", "died",
              "wrong");
  std::array<std::uint64_t, kVerdicts> sums{};
  const auto row = [](std::string_view name, const std::array<std::uint64_t, kVerdicts>& counts) {
    std::uint64_t all = 0;
    for (const std::uint64_t n : counts) all += n;
    std::printf("%-22s %10lu %10lu %10lu %10lu %6lu %6lu\n", std::string(name).c_str(), all, counts[1], counts[2],
                counts[3], counts[4], counts[5]);
  };
  for (std::size_t area = 0; area < kAreas; ++area) {
    row(name_of(static_cast<Area>(area)), table[area]);
    for (std::size_t v = 0; v < kVerdicts; ++v) sums[v] += table[area][v];
  }
  row("all", sums);
}

BOOST_AUTO_TEST_SUITE(damage)

BOOST_AUTO_TEST_CASE(a_flipped_byte_is_without_effect_or_repaired_or_a_clean_stop) {
  const std::filesystem::path cluster = variable("BREAKWATER_DIR");
  const std::string count = variable("BREAKWATER_FLIPS");
  const std::uint64_t seed = std::stoull(variable("BREAKWATER_SEED"));
  const Bytes file = pages_of(cluster / "replica-1/store/data.mdb");
  const std::vector<Area> areas = map_of(file);
  const std::vector<std::size_t> offsets = sample(areas, count == "all" ? file.size() : std::stoull(count), seed);
  const std::uint32_t jobs = std::clamp(std::thread::hardware_concurrency(), 1u, kMaxJobs);
  std::printf("a store of %zu bytes; %zu flips, seed %lu\n", file.size(), offsets.size(), seed);
  std::fflush(stdout);
  const testing::Scratch scratch(testing::fast_temp_directory());
  const auto from = std::chrono::steady_clock::now();
  const Flips flips = flip_each(cluster, ReplicaId(1), scratch.path(), file, offsets, seed, jobs);
  Tally table{};
  for (std::size_t i = 0; i < offsets.size(); ++i) {
    ++table[static_cast<std::size_t>(areas[offsets[i]])][static_cast<std::size_t>(flips.verdicts[i])];
    BOOST_TEST(flips.verdicts[i] != Verdict::untried);
    if (flips.verdicts[i] == Verdict::wrong) {
      BOOST_ERROR("wrong, in " << name_of(areas[offsets[i]]) << ", offset " << offsets[i]);
    }
  }
  for (const std::string& complaint : flips.complaints) BOOST_ERROR(complaint);
  print(table);
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - from;
  std::printf("%.0f s\n", took.count());
  // The sample must reach each outcome, and damage that matters must be found.
  const auto of = [&](Area area, Verdict v) {
    return table[static_cast<std::size_t>(area)][static_cast<std::size_t>(v)];
  };
  BOOST_TEST(of(Area::value, Verdict::clean_stop) > 0u);
  BOOST_TEST(of(Area::value, Verdict::repaired) + of(Area::overflow_value, Verdict::repaired) > 0u);
  BOOST_TEST(of(Area::meta_page, Verdict::clean_stop) > 0u);
  // This does not hold for keys: a key that only separates two pages of a tree may still do that after a flip.
  for (const Area area : {Area::value, Area::overflow_value}) BOOST_TEST(of(area, Verdict::no_effect) == 0u);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::damage
