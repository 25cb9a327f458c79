// Which leaves a booking machine reports as changed.
#include <boost/test/unit_test.hpp>

#include "booking/booking_machine.hpp"

namespace breakwater::booking::booking_changes_test {
namespace {

constexpr CommandContext kOperator{ClientId(0), ClientRole::operator_role, AgreedTime(1)};

Target any_of(const std::string& suite_class) { return {{"V"}, std::nullopt, suite_class}; }
Bytes key(std::uint64_t number) { return to_bytes("bb" + std::to_string(number)); }

BOOST_AUTO_TEST_SUITE(booking_changes)

// A booking that comes and goes is never reported. A booking that was known before is reported after any change.
BOOST_AUTO_TEST_CASE(bookings_that_come_and_go_are_not_reported) {
  BookingMachine machine;
  const auto does = [&](const Command& command) { return machine.apply_command(command, kOperator).accepted; };
  BOOST_REQUIRE(does(Open{"V", "C", 3, {}}));
  BOOST_REQUIRE(does(Open{"V", "D", 2, {}}));
  for (std::uint64_t n = 1; n <= 3; ++n) BOOST_REQUIRE(does(Reserve{any_of("C"), std::to_string(n)}));
  machine.take_changed();
  for (std::uint64_t n = 1000; n < 41'000; ++n) {
    BOOST_REQUIRE(does(Reserve{any_of("D"), std::to_string(n)}));
    BOOST_REQUIRE(machine.changes() == 1u);
    BOOST_REQUIRE(does(Cancel{std::to_string(n)}));
  }
  BOOST_TEST(machine.changes() == 0u);
  BOOST_TEST(does(Cancel{"1"}));                    // known, and gone
  BOOST_TEST(does(Cancel{"2"}));                    // known, gone,
  BOOST_TEST(does(Reserve{any_of("D"), "2"}));      // and there again
  BOOST_TEST(does(Confirm{"3"}));                   // changed
  BOOST_TEST(does(Reserve{any_of("D"), "40500"}));  // new, after it had come and gone
  BOOST_TEST(machine.changes() == 4u);
  BOOST_TEST((machine.take_changed() == std::vector<Bytes>{key(1), key(2), key(3), key(40'500)}));
  BOOST_TEST(machine.changes() == 0u);

  // Cancel the booking that came back. It was known all the time, so it is reported.
  BOOST_TEST(does(Cancel{"2"}));
  BOOST_TEST((machine.take_changed() == std::vector<Bytes>{key(2)}));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::booking::booking_changes_test
