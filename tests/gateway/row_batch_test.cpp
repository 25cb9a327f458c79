// A batch of SQL rows writes what a map of its keys would hold.
#include "gateway/feed/row_batch.hpp"

#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <map>
#include <random>
#include <ranges>

namespace breakwater::row_batch_tests {

using feed::RowBatch;

struct Recorder final : feed::Database {
  void run_on_rows(const char*, std::size_t columns, std::span<const char* const> values) override {
    for (const auto row : values | std::views::chunk(columns)) {
      rows.emplace_back();
      for (const char* const value : row) rows.back().emplace_back(value == nullptr ? "NULL" : value);
    }
  }
  void run(const std::string&, const std::vector<Value>&, const OnRow&) override {}
  void begin_write() override {}
  bool has_table(const std::string&) override { return true; }
  std::string options_for_updates() const override { return ""; }
  void lock_schema() override {}

  std::vector<std::vector<std::string>> rows;
};

BOOST_AUTO_TEST_SUITE(row_batch)

BOOST_AUTO_TEST_CASE(it_writes_one_row_for_each_key_in_their_order) {
  const std::vector<std::string> names{"", "a", "at", "an", "b", "\xc3\xa9"};  // some begin others
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    const std::size_t key_columns = 1 + seed % 2;
    const RowBatch::Keeps keeps = seed % 4 < 2 ? RowBatch::Keeps::last : RowBatch::Keeps::first;
    RowBatch batch(3, key_columns, keeps, "INSERT INTO t SELECT * FROM {}");
    std::map<std::pair<std::string, std::string>, std::vector<std::string>> model;

    for (int step = 0; step < 60; ++step) {
      const std::string &first = names[random() % names.size()], &second = names[random() % names.size()];
      if (random() % 5 == 0) {
        batch.erase(first);
        std::erase_if(model, [&](const auto& row) { return row.first.first == first; });
        continue;
      }
      const std::string third = step % 7 == 0 ? "NULL" : std::to_string(step);
      batch.add({first, second, third == "NULL" ? RowBatch::Value() : third});
      const std::pair key(first, key_columns == 2 ? second : "");
      if (keeps == RowBatch::Keeps::last || !model.contains(key)) model[key] = {first, second, third};
    }

    Recorder database;
    batch.take().write(database);
    BOOST_TEST(std::ranges::equal(database.rows, model | std::views::values), "seed " << seed);
    BOOST_TEST(batch.bytes() == 0U);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::row_batch_tests
