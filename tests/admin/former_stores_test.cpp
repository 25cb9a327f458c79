// Which former stores an audit is given.
#include "admin/stores/local_stores.hpp"

#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"
#include "tests/support/scratch.hpp"

namespace breakwater::former_stores_test {

// A liar may put any number of directories beside its store: each would be checked.
BOOST_AUTO_TEST_CASE(there_are_only_so_many_former_stores) {
  const testing::Scratch scratch;
  for (std::size_t n = 0; n < FormerStores::kLimit; ++n) {
    std::filesystem::create_directory(path_for_former_store(scratch.path()));
  }
  BOOST_TEST(std::filesystem::exists(scratch.path() / "store.former"));
  BOOST_TEST(std::filesystem::exists(scratch.path() / "store.former-1"));
  const FormerStores all = former_stores(scratch.path());
  BOOST_TEST(all.found.size() == FormerStores::kLimit);
  BOOST_TEST(all.incomplete.empty());
  std::filesystem::create_directory(scratch.path() / "store.former-1000");
  const FormerStores some = former_stores(scratch.path());
  BOOST_TEST(some.found.size() == FormerStores::kLimit);
  BOOST_TEST(!some.incomplete.empty());
  BOOST_TEST(some.found.front().filename() == "store.former-1000");
}

}  // namespace breakwater::former_stores_test
