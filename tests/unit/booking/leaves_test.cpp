// The leaves of a booking machine, loaded.
#include <boost/test/unit_test.hpp>

#include "booking/booking_machine.hpp"

namespace breakwater::booking::booking_leaves_test {

BOOST_AUTO_TEST_SUITE(booking_leaves)

// leaf() must return exactly what was loaded. Otherwise the checked root would not be the root of the state.
BOOST_AUTO_TEST_CASE(leaves_in_another_form_are_refused) {
  const auto class_key = [](const char* name) { return Writer().u8('b').u8('c').text("V").text(name).take(); };
  const auto suites = [](const char* first, const char* second) {
    return Writer().u32(2).text(first).text(second).take();
  };
  BOOST_TEST(BookingMachine().load_leaf(class_key("C"), suites("C-2", "C-10")));
  BOOST_TEST(!BookingMachine().load_leaf(class_key("C"), suites("C-10", "C-2")));
  BOOST_TEST(!BookingMachine().load_leaf(class_key("C"), suites("", "C-2")));
  BOOST_TEST(!BookingMachine().load_leaf(class_key(""), suites("C-1", "C-2")));
  BookingMachine twice;
  BOOST_TEST(twice.load_leaf(class_key("C"), suites("C-1", "C-2")));
  BOOST_TEST(!twice.load_leaf(class_key("C"), suites("C-3", "C-4")));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::booking::booking_leaves_test
