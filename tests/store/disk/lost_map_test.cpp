// A store whose map cannot grow reports that, and never reads through the old map (store/lmdb/lmdb_map.hpp).
#include <sys/resource.h>
#include <unistd.h>

#include <boost/test/unit_test.hpp>
#include <fstream>

#include "store/lmdb/lmdb_disk.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::lost_map_test {
namespace {

constexpr std::size_t kMapBytes = std::size_t{8} << 20;

// While it exists, the process has too little address space to double a map.
class LittleAddressSpace {
 public:
  LittleAddressSpace() {
    std::size_t pages = 0;
    std::ifstream("/proc/self/statm") >> pages;
    ::getrlimit(RLIMIT_AS, &before_);
    const rlimit lowered{pages * static_cast<std::size_t>(::sysconf(_SC_PAGESIZE)) + kMapBytes / 2, before_.rlim_max};
    BOOST_REQUIRE(::setrlimit(RLIMIT_AS, &lowered) == 0);
  }
  ~LittleAddressSpace() { ::setrlimit(RLIMIT_AS, &before_); }

 private:
  rlimit before_{};
};

}  // namespace

BOOST_AUTO_TEST_CASE(after_a_map_has_failed_to_grow_each_call_fails_and_the_store_opens_again) {
  const testing::Scratch scratch;
  const Record small{Table::meta, to_bytes("a"), to_bytes("1")}, large{Table::leaves, to_bytes("b"), Bytes(kMapBytes)};
  auto disk = LmdbDisk::open(scratch.path(), OpenMode::read_write, {.initial_map_bytes = kMapBytes}).value();
  BOOST_REQUIRE(disk->commit({&small, 1}));
  auto frozen = disk->freeze(Table::meta).value();

  const auto commit_without_room = [&] {
    const LittleAddressSpace limit;
    return disk->commit({&large, 1});
  };
  const auto committed = commit_without_room();
  BOOST_REQUIRE(!committed);
  BOOST_TEST(committed.error().is_transient);

  BOOST_TEST(disk->check_in_place().has_value());  // or its replica would mark the store as lost
  BOOST_TEST(!disk->get(Table::meta, small.key));
  BOOST_TEST(!disk->last_key(Table::meta));
  BOOST_TEST(!frozen->scan({}, [](ByteView, ByteView) { return true; }));
  BOOST_TEST(!disk->commit({&small, 1}));
  BOOST_TEST(!disk->copy_compacted_to(scratch.path() / "copy"));
  BOOST_TEST(disk->bytes_in(Table::meta) == 0u);

  frozen.reset();
  disk.reset();
  disk = LmdbDisk::open(scratch.path(), OpenMode::read_write).value();
  BOOST_TEST(disk->get(Table::meta, small.key).value() == small.value);
  BOOST_TEST(disk->commit({&large, 1}).has_value());
}

}  // namespace breakwater::lost_map_test
