// The table against std::map, with restarts; what its checkpoints cost; and leaves that it refuses.
#include "breakwater/state_table.hpp"

#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <random>

#include "core/bytes.hpp"
#include "tests/support/assertions.hpp"

namespace breakwater::state_table_test {
namespace {

constexpr std::size_t kPage = 4096;
using Leaves = std::map<Bytes, Bytes>;

struct SavedTable {
  // Returns the bytes that this checkpoint writes.
  std::size_t save() {
    std::size_t written = 0;
    for (const Bytes& key : table.take_changed()) {
      if (const auto value = table.leaf(key)) written += (leaves[key] = *value).size();
      else leaves.erase(key);
    }
    return written;
  }
  void restart(std::mt19937& random) {
    save();
    std::vector<std::pair<Bytes, Bytes>> order(leaves.begin(), leaves.end());
    std::ranges::shuffle(order, random);
    table = StateTable("b");
    for (const auto& [key, value] : order) BOOST_REQUIRE(table.load_leaf(key, value));
    BOOST_REQUIRE(table.finish_loading());
    BOOST_REQUIRE(table.take_changed().empty());
  }
  std::size_t stored_bytes() const {
    std::size_t bytes = 0;
    for (const auto& [key, value] : leaves) bytes += value.size();
    return bytes;
  }

  StateTable table{"b"};
  Leaves leaves;
};

std::string key_of(std::uint64_t number) { return std::to_string(1'000'000 + number); }
Bytes page_key(std::uint64_t number) { return Writer().u8('b').ordered_u64(number).take(); }

BOOST_AUTO_TEST_SUITE(state_table)

// The two tables have different hash keys, and one of them restarts now and then.
BOOST_DATA_TEST_CASE(it_acts_like_a_map_and_restarts_do_not_show, boost::unit_test::data::xrange(1u, 9u), seed) {
  std::mt19937 random(seed);
  SavedTable steady, restarted;
  std::map<std::string, std::pair<Bytes, StateTable::Row>> model;
  for (int step = 0; step < 20'000; ++step) {
    const std::string key = random() % 500 == 0 ? "" : key_of(random() % (seed * seed * 30));
    if (random() % 10 < (step / 5000 % 2 == 0 ? 2u : 8u)) {
      for (SavedTable* each : {&steady, &restarted}) each->table.erase(key);
      model.erase(key);
    } else {
      const Bytes value(random() % 1000 == 0 ? 5000 : random() % 40, static_cast<std::uint8_t>(random() % 3));
      restarted.table.put(key, value);
      const StateTable::Row row = steady.table.put(key, value);
      if (model.contains(key)) BOOST_REQUIRE(model[key].second == row);
      model[key] = {value, row};
    }
    if (random() % 400 != 0) continue;
    restarted.restart(random);
    steady.save();
    BOOST_REQUIRE(steady.leaves == restarted.leaves);
    BOOST_REQUIRE(steady.table.size() == model.size());
    BOOST_REQUIRE(restarted.table.size() == model.size());
    restarted.table.for_each([&](StateTable::Row row) {
      const auto& [value, steady_row] = model.at(std::string(restarted.table.key(row)));
      BOOST_REQUIRE(std::ranges::equal(restarted.table.value(row), value));
      BOOST_REQUIRE(std::ranges::equal(steady.table.value(steady_row), value));
      BOOST_REQUIRE(steady.table.find(restarted.table.key(row)) == steady_row);
    });
  }
  BOOST_TEST(!steady.leaves.contains(page_key(0)));  // records have moved
}

// One busy key beside many that never change is the worst case: the oldest pages have nothing to drop.
BOOST_DATA_TEST_CASE(checkpoints_and_space_stay_in_proportion, boost::unit_test::data::make({1u, 20'000u}), busy_keys) {
  constexpr std::size_t kKeys = 20'000, kChanges = 1000, kRecordBytes = 2 + 7 + 8;
  std::mt19937 random(1);
  SavedTable saved;
  for (std::uint64_t n = 0; n < kKeys; ++n) saved.table.put(key_of(n), Bytes(8));
  saved.save();
  for (std::uint64_t n = 1; n <= 8 * kKeys; ++n) {
    saved.table.put(key_of(random() % busy_keys), Writer().u64(n).bytes());
    if (n % kChanges != 0) continue;
    BOOST_REQUIRE(saved.save() <= 3 * kChanges * kRecordBytes + 2 * kPage);
    BOOST_REQUIRE(saved.stored_bytes() <= 5 * kKeys * kRecordBytes / 2 + 2 * kPage);
  }
  for (std::uint64_t n = 0; n < kKeys; ++n) saved.table.erase(key_of(n));
  saved.save();
  BOOST_TEST(saved.stored_bytes() < kKeys * kRecordBytes / 2);
}

BOOST_AUTO_TEST_CASE(golden_page) {
  StateTable table("b");
  table.put("k", to_bytes("v"));
  table.put("k", to_bytes("v"));  // changes nothing
  table.put("e", {});
  table.erase("k");
  table.erase("absent");
  BOOST_TEST(table.take_changed() == std::vector<Bytes>{page_key(0)});
  BOOST_TEST(to_hex(table.leaf(page_key(0)).value()) ==
             "01026b76"
             "010165"
             "01006b");
}

BOOST_AUTO_TEST_CASE(leaves_that_it_would_not_write_are_refused) {
  const auto loads = [](const Leaves& leaves) {
    StateTable table("b");
    const auto load = [&](const auto& leaf) { return table.load_leaf(leaf.first, leaf.second); };
    return std::ranges::all_of(leaves, load) && table.finish_loading();
  };
  const Bytes record = from_hex("01026b76").value();
  BOOST_TEST(loads({{page_key(7), record}, {page_key(8), record}}));
  BOOST_TEST(!loads({{page_key(7), record}, {page_key(9), record}}));
  BOOST_TEST(!loads({{page_key(UINT64_MAX), record}}));
  BOOST_TEST(!loads({{to_bytes("b7"), record}}));
  BOOST_TEST(!loads({{to_bytes("b"), Bytes(8)}}));
  BOOST_TEST(!loads({{page_key(0), Bytes(kPage)}}));
  BOOST_TEST(!loads({{page_key(0), from_hex("8100026b76").value()}}));
  for (std::size_t size = 0; size < record.size(); ++size)
    BOOST_TEST(!loads({{page_key(0), Bytes(record.begin(), record.begin() + std::ptrdiff_t(size))}}));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::state_table_test
