// A donor serves state from a frozen table. That table stays the same while others change and the disk grows.
#include <boost/test/unit_test.hpp>

#include "store/lmdb/lmdb_disk.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::frozen_table_test {
namespace {

using testing::Scratch;

constexpr std::size_t kSmall = std::size_t{256} << 10;
const Record kLeaf{Table::leaves, Bytes{1}, Bytes{1}};

bool commit(LmdbDisk& disk, const Record& record) { return disk.commit({&record, 1}).has_value(); }

std::unique_ptr<LmdbDisk> with_a_leaf(const Scratch& scratch, std::size_t max_bytes) {
  auto disk = LmdbDisk::open(scratch.path(), OpenMode::read_write, {kSmall, max_bytes});
  BOOST_REQUIRE(disk);
  BOOST_REQUIRE(commit(**disk, kLeaf));
  return std::move(*disk);
}

bool shows_the_leaf(const FrozenTable& frozen) {
  std::size_t found = 0;
  const auto shown = frozen.scan({}, [&](ByteView key, ByteView value) {
    return found += std::ranges::equal(key, kLeaf.key) && std::ranges::equal(value, *kLeaf.value);
  });
  return shown && *shown && found == 1;
}

}  // namespace

BOOST_AUTO_TEST_SUITE(frozen_table)

BOOST_AUTO_TEST_CASE(it_outlives_a_disk_that_grows_as_long_as_it_is_the_present) {
  const Scratch scratch;
  const auto disk = with_a_leaf(scratch, std::size_t{1} << 30);
  const auto frozen = disk->freeze(Table::leaves).value();
  const auto grow = [&](std::uint8_t n) { return commit(*disk, {Table::archive, Bytes{n}, Bytes(16 * kSmall)}); };
  BOOST_TEST(grow(1));
  BOOST_TEST(shows_the_leaf(*frozen));
  BOOST_TEST(commit(*disk, {Table::leaves, Bytes{1}, Bytes{2}}));
  BOOST_TEST(shows_the_leaf(*frozen));
  BOOST_TEST(grow(2));
  BOOST_TEST(!frozen->scan({}, [](ByteView, ByteView) { return true; }).value());
}

// A small disk must reuse the pages of old transactions, but a reader keeps those pages in use.
BOOST_AUTO_TEST_CASE(it_does_not_fill_a_small_disk) {
  const Scratch scratch;
  const auto disk = with_a_leaf(scratch, 8 * kSmall);
  const auto frozen = disk->freeze(Table::leaves).value();
  for (std::uint8_t n = 0; n < 100; ++n) {
    BOOST_REQUIRE(commit(*disk, {Table::journal, Bytes{1}, Bytes(kSmall / 2, n)}));
  }
  BOOST_TEST(shows_the_leaf(*frozen));
}

BOOST_AUTO_TEST_CASE(it_keeps_no_page_from_reuse_while_its_table_stays_the_same) {
  const Scratch scratch;
  const auto disk = with_a_leaf(scratch, std::size_t{1} << 30);
  BOOST_REQUIRE(commit(*disk, {Table::archive, Bytes{1}, Bytes(64 * kSmall)}));  // so that the map need not grow later
  BOOST_REQUIRE(commit(*disk, {Table::archive, Bytes{1}, std::nullopt}));
  const auto frozen = disk->freeze(Table::leaves).value();
  const std::uintmax_t before = std::filesystem::file_size(scratch.path() / "data.mdb");
  for (std::uint8_t n = 0; n < 40; ++n) BOOST_REQUIRE(commit(*disk, {Table::journal, Bytes{1}, Bytes(kSmall, n)}));
  BOOST_TEST(std::filesystem::file_size(scratch.path() / "data.mdb") < before + 16 * kSmall);
  BOOST_TEST(shows_the_leaf(*frozen));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::frozen_table_test
