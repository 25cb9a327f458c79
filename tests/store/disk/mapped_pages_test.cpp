// A process does not grow with its store (store/lmdb/mapped_pages.cpp).
#include <boost/test/unit_test.hpp>
#include <fstream>

#include "store/lmdb/lmdb_disk.hpp"
#include "tests/store/disk/history.hpp"
#include "tests/support/assertions.hpp"

using namespace breakwater;

namespace {

// How much of the store's file the kernel counts against this process.
std::size_t mapped_kib(const std::filesystem::path& file) {
  std::ifstream maps("/proc/self/smaps");
  std::size_t sum = 0;
  bool is_it = false;
  for (std::string line; std::getline(maps, line);) {
    if (line.find(file.string()) != std::string::npos) is_it = true;
    if (!is_it || line.rfind("Rss:", 0) != 0) continue;
    sum += std::stoull(line.substr(4));
    is_it = false;
  }
  return sum;
}

}  // namespace

BOOST_AUTO_TEST_SUITE(mapped_pages)

BOOST_AUTO_TEST_CASE(pages_that_were_read_are_let_go_of_and_read_again) {
  const disk_tests::Scratch scratch;
  auto disk = LmdbDisk::open(scratch.store(), OpenMode::read_write);
  BOOST_REQUIRE(disk.has_value());
  const auto value_of = [](std::uint8_t i) { return Bytes(std::size_t{1} << 20, i); };
  for (std::uint8_t i = 0; i < 80; ++i) {
    BOOST_REQUIRE((*disk)->commit(std::vector<Record>{{Table::archive, Bytes{i}, value_of(i)}}));
  }
  const auto read_all = [&] {
    std::uint8_t i = 0;
    const auto done = (*disk)->scan(Table::archive, {},
                                    [&](ByteView, ByteView value) { return std::ranges::equal(value, value_of(i++)); });
    return done.has_value() && i == 80;
  };
  BOOST_TEST(read_all());
  BOOST_TEST(mapped_kib(scratch.store() / "data.mdb") < 72u << 10);  // although nothing was written meanwhile
  const auto frozen = (*disk)->freeze(Table::archive);
  BOOST_TEST(read_all());
  std::size_t held = 0;
  BOOST_REQUIRE(frozen);
  BOOST_TEST((*frozen)->scan({}, [&](ByteView, ByteView v) { return held += v.size(); }));
  BOOST_TEST(held == std::size_t{80} << 20);
  BOOST_TEST(mapped_kib(scratch.store() / "data.mdb") < 72u << 10);
}

BOOST_AUTO_TEST_SUITE_END()
