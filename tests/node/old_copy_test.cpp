// A store that was found to be an old copy stays refused.
#include "node/old_copy.hpp"

#include <boost/test/unit_test.hpp>

#include "store/memory_disk.hpp"
#include "tests/support/assertions.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::old_copy_test {
namespace {

using testing::Scratch;

BOOST_AUTO_TEST_SUITE(old_copy)

BOOST_AUTO_TEST_CASE(a_store_that_was_refused_stays_refused) {
  const Scratch scratch;
  MemoryDisk disk;
  const Store store = Store::open(disk, {Digest{{1}}, ReplicaId(2)}).value();
  BOOST_TEST(refuse_old_copy(scratch.path(), store).has_value());
  mark_old_copy(scratch.path());
  const auto begun = refuse_old_copy(scratch.path(), store);
  BOOST_REQUIRE(!begun.has_value());
  BOOST_TEST(begun.error().contains("run: breakwater group change --replace 2 --dir /"), begun.error());
}

BOOST_AUTO_TEST_CASE(clearing_the_mark_leaves_no_file) {
  const Scratch scratch;
  mark_old_copy(scratch.path());
  BOOST_REQUIRE(!std::filesystem::is_empty(scratch.path()));
  clear_old_copy_mark(scratch.path());
  BOOST_TEST(std::filesystem::is_empty(scratch.path()));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::old_copy_test
