// Which former stores an audit is given.
#include "node/former_stores.hpp"

#include <boost/test/unit_test.hpp>

#include "tests/support/scratch.hpp"

namespace breakwater::former_stores_test {

// A liar may put any number of directories beside its store: each would be checked.
BOOST_AUTO_TEST_CASE(there_are_only_so_many_former_stores) {
  const testing::Scratch scratch;
  const auto add = [&](std::size_t n) {
    std::filesystem::create_directory(
        place_for_former_store(scratch.path(), Incarnation(static_cast<std::uint32_t>(n))));
  };
  for (std::size_t n = 0; n < FormerStores::kMost; ++n) add(n);
  const FormerStores all = former_stores(scratch.path());
  BOOST_TEST((all.found.size() == FormerStores::kMost && all.incomplete.empty()));
  add(100);
  const FormerStores some = former_stores(scratch.path());
  BOOST_TEST((some.found.size() == FormerStores::kMost && !some.incomplete.empty()));
  BOOST_TEST(some.found.front().path.filename() == "store.incarnation-100");
}

}  // namespace breakwater::former_stores_test
