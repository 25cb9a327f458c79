// Suites by position, and which of them are free.
#include "booking/inventory.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>
#include <random>
#include <set>

namespace breakwater::booking::inventory_test {
namespace {

BOOST_AUTO_TEST_SUITE(inventory)

BOOST_DATA_TEST_CASE(free_places_are_a_set_with_a_lowest, boost::unit_test::data::xrange(1u, 9u), seed) {
  std::mt19937 random(seed);
  const std::uint32_t places = seed < 4 ? 40 : seed < 7 ? 1000 : 10000;
  FreeSuites free;
  std::set<std::uint32_t> expected;
  for (int step = 0; step < 5000; ++step) {
    const auto place = static_cast<std::uint32_t>(random() % places);
    // Alternates between growing and shrinking until empty.
    if (random() % 100 < (step / 1000 % 2 == 0 ? 70u : 20u)) {
      free.insert(place);
      expected.insert(place);
    } else {
      const bool the_lowest = random() % 2 == 0 && !expected.empty();
      const std::uint32_t gone = the_lowest ? *expected.begin() : place;
      free.erase(gone);
      expected.erase(gone);
    }
    for (const std::uint32_t from : {0u, place, places + 70}) {
      const auto lowest = expected.lower_bound(from);
      BOOST_REQUIRE((free.lowest_from(from) == (lowest == expected.end() ? std::nullopt : std::optional(*lowest))));
    }
  }
}

// Leaves come in any order: a booking's suite may be known before its class.
BOOST_AUTO_TEST_CASE(a_suite_of_no_class_is_not_to_be_found) {
  Voyage voyage("V", HashKey{});
  const SuiteIndex early = voyage.find_or_add_suite("C-2");
  BOOST_TEST(voyage.find_or_add_suite("C-2") == early);
  BOOST_TEST(!voyage.find_suite("C-2"));
  voyage.occupy(early, "7");
  BOOST_TEST(voyage.add_class("C", {"C-1", "C-2", "C-3"}));
  BOOST_TEST((voyage.find_suite("C-2") == early));
  const SuiteClass& suites = voyage.suite_class(voyage.find_class("C").value());
  BOOST_TEST(suites.suites.size() == 3u);
  BOOST_TEST(suites.free.lowest_from(0).value() == 0u);
  voyage.occupy(suites.suites[0], "8");
  BOOST_TEST(suites.free.lowest_from(0).value() == 2u);  // the second is taken
  voyage.vacate(early);
  BOOST_TEST(suites.free.lowest_from(0).value() == 1u);
  BOOST_TEST(!voyage.suite(early).booking.has_value());
}

BOOST_AUTO_TEST_CASE(a_name_belongs_to_one_class) {
  Voyage voyage("V", HashKey{});
  BOOST_TEST(voyage.add_class("C", {"A1", "A2"}));
  Voyage again = voyage, other = voyage;
  BOOST_TEST(!again.add_class("C", {"A3"}));
  BOOST_TEST(!other.add_class("D", {"A2", "A3"}));
}

// Positions stay valid in a copy of the inventory.
BOOST_AUTO_TEST_CASE(positions_hold_in_a_copy) {
  Inventory inventory(HashKey{});
  const VoyageIndex second = inventory.find_or_add("W"), first = inventory.find_or_add("V");
  BOOST_TEST(inventory.find_or_add("W") == second);
  BOOST_TEST(inventory.voyage(second).add_class("C", {"C-1"}));
  Inventory copy = inventory;
  copy.voyage(second).occupy(0, "5");
  BOOST_TEST((copy.voyage(second).suite(0).booking == "5"));
  BOOST_TEST(!inventory.voyage(second).suite(0).booking.has_value());
  BOOST_TEST(inventory.find_voyage("X") == nullptr);
  BOOST_TEST(inventory.voyages().begin()->second == first);  // by name, not by age
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::booking::inventory_test
