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

BOOST_AUTO_TEST_CASE(leaves_that_contradict_each_other_are_refused) {
  const Bytes booking = Writer().u32(1).text("V").text("C-1").u8(2).u32(0).u64(0).u32(1).take();
  const Bytes suites = Writer().u32(1).text("C-1").take();
  const auto booking_key = [](std::uint64_t n) { return to_bytes("bb" + std::to_string(n)); };
  const auto class_key = [](const char* name) { return Writer().u8('b').u8('c').text("V").text(name).take(); };

  BookingMachine two_bookings;
  BOOST_TEST(two_bookings.load_leaf(booking_key(1), booking));
  BOOST_TEST(!two_bookings.load_leaf(booking_key(2), booking));
  BookingMachine two_classes;
  BOOST_TEST(two_classes.load_leaf(class_key("C"), suites));
  BOOST_TEST(!two_classes.load_leaf(class_key("D"), suites));
  for (const int state : {0, 6}) {
    const Bytes unknown =
        Writer().u32(1).text("V").text("C-1").u8(static_cast<std::uint8_t>(state)).u32(0).u64(0).u32(1).take();
    BOOST_TEST(!BookingMachine().load_leaf(booking_key(1), unknown));
  }
}

BOOST_AUTO_TEST_CASE(a_booking_leaf_needs_a_valid_id_and_different_voyages) {
  const auto on = [](const char* first, const char* second) {
    return Writer().u32(2).text(first).text(second).text("C-1").u8(2).u32(0).u64(0).u32(1).take();
  };
  BOOST_TEST(BookingMachine().load_leaf(to_bytes("bbA-1"), on("V", "W")));
  BOOST_TEST(!BookingMachine().load_leaf(to_bytes("bbA 1"), on("V", "W")));
  BOOST_TEST(!BookingMachine().load_leaf(to_bytes("bbA-1"), on("V", "V")));
  BookingMachine overlapping;
  BOOST_TEST(overlapping.load_leaf(to_bytes("bb1"), on("U", "V")));
  BOOST_TEST(!overlapping.load_leaf(to_bytes("bb2"), on("W", "V")));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace breakwater::booking::booking_leaves_test
