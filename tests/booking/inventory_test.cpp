// Suites by position, and which of them are free.
#include "booking/inventory/inventory.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <random>
#include <set>

#include "tests/support/assertions.hpp"

namespace breakwater::booking::inventory_test {
namespace {

BOOST_AUTO_TEST_SUITE(inventory)

BOOST_DATA_TEST_CASE(free_places_are_a_set_with_a_lowest, boost::unit_test::data::xrange(1u, 9u), seed) {
  std::mt19937 random(seed);
  const std::uint32_t suites = seed < 4 ? 40 : seed < 7 ? 1000 : 10000;
  FreeSuites free;
  std::set<std::uint32_t> expected;
  for (int step = 0; step < 5000; ++step) {
    const auto rank = static_cast<std::uint32_t>(random() % suites);
    // Alternates between growing and shrinking until empty.
    if (random() % 100 < (step / 1000 % 2 == 0 ? 70u : 20u)) {
      free.insert(rank);
      expected.insert(rank);
    } else {
      const bool the_lowest = random() % 2 == 0 && !expected.empty();
      const std::uint32_t gone = the_lowest ? *expected.begin() : rank;
      free.erase(gone);
      expected.erase(gone);
    }
    for (const std::uint32_t from : {0u, rank, suites + 70}) {
      const auto lowest = expected.lower_bound(from);
      BOOST_REQUIRE(free.lowest_from(from) == (lowest == expected.end() ? std::nullopt : std::optional(*lowest)));
    }
  }
}

BOOST_AUTO_TEST_CASE(new_suites_take_their_places_between_the_old) {
  Voyage voyage("V");
  BOOST_REQUIRE(voyage.add_suites("C", {"C-2", "C-10"}));
  BOOST_REQUIRE(voyage.add_suites("D", {"C-3"}));
  voyage.occupy(0, 7);
  BOOST_REQUIRE(voyage.add_suites("C", {"C-1", "C-4"}));
  const SuiteClass& suite_class = voyage.suite_class(0);
  BOOST_TEST(suite_class.suites == (SuiteList{3, 0, 4, 1}));
  BOOST_TEST(suite_class.free.size() == 3);
  BOOST_TEST(suite_class.free.lowest_from(1) == 2u);
  for (SuiteIndex index = 0; index < voyage.size(); ++index)
    BOOST_TEST(voyage.find_suite(voyage.suite_name(index)) == index);
  BOOST_TEST(!voyage.find_suite("C-02"));
  BOOST_TEST(!voyage.add_suites("E", {"C-0", "C-4"}));
  BOOST_TEST(!voyage.find_class("E"));
  BOOST_TEST(!voyage.find_suite("C-0"));
}

// Bookings name their voyages by number, so a replica that has restarted must choose the same.
BOOST_AUTO_TEST_CASE(a_new_voyage_gets_the_lowest_free_number) {
  Inventory inventory, loaded;
  for (const char* name : {"A", "B", "C", "D"}) inventory.add_suites(name, "C", {"C-1"});
  for (const VoyageIndex index : {1u, 3u}) inventory.close(index);
  for (const Bytes& key : inventory.table().take_changed())
    BOOST_REQUIRE(loaded.table().load_leaf(key, inventory.table().leaf(key).value()));
  BOOST_REQUIRE(loaded.finish_loading());
  for (Inventory* each : {&inventory, &loaded}) {
    for (const char* name : {"G", "F", "E"}) each->add_suites(name, "C", {"C-1"});
    BOOST_TEST(each->find("G") == 1u);
    BOOST_TEST(each->find("F") == 3u);
    BOOST_TEST(each->find("E") == 4u);
    BOOST_TEST(each->suites() == 5u);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::booking::inventory_test
