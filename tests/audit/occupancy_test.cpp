// Who has which suite, by the results alone.
#include "audit/models/occupancy.hpp"

#include <boost/test/data/monomorphic.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include "tests/support/assertions.hpp"

namespace breakwater::audit::occupancy_test {
namespace {

constexpr std::uint64_t kSecond = 1'000'000;

std::string sales(const std::vector<DoubleSale>& double_sold) {
  std::string out;
  for (const DoubleSale& sale : double_sold) {
    out += sale.suite.voyage + "/" + sale.suite.suite + ":";
    for (const booking::BookingId& id : sale.bookings) out += " " + id;
    out += ";";
  }
  return out;
}

using Voyages = std::vector<std::string>;

booking::BookingView view_of(std::uint64_t number, const std::string& suite, const Voyages& voyages = {"V"},
                             std::uint64_t until_second = 0) {
  booking::BookingView view{std::to_string(number), voyages, suite, "C", ClientId(1)};
  if (until_second > 0) view.hold_expires_us = until_second * kSecond;
  return view;
}

// The model reads only the kind of these commands.
class Fixture {
 public:
  Fixture() {
    occupancy.on_change = [this](const SuiteId& suite, const booking::BookingId& id, bool gets) {
      if (gets) occupied[suite] = id;
      else occupied.erase(suite);
    };
  }
  void at(std::uint64_t second) { occupancy.at_time(AgreedTime(second * kSecond)); }
  std::string reserve(std::uint64_t number, const std::string& suite, const Voyages& voyages = {"V"}) {
    return note(booking::Reserve{}, view_of(number, suite, voyages));
  }
  std::string hold(std::uint64_t number, const std::string& suite, std::uint64_t until_second) {
    return note(booking::Hold{}, view_of(number, suite, {"V"}, until_second));
  }
  std::string confirm(std::uint64_t number, const std::string& suite) {
    return note(booking::Confirm{}, view_of(number, suite));
  }
  std::string cancel(std::uint64_t number, const std::string& suite) {
    return note(booking::Cancel{}, view_of(number, suite));
  }
  std::string note(const booking::Command& command, const booking::BookingView& view) {
    return sales(occupancy.note(command, {true, booking::Reason::none, view}));
  }
  OccupancyModel occupancy;
  std::map<SuiteId, booking::BookingId> occupied;  // as the model has reported it
};

BOOST_AUTO_TEST_SUITE(occupancy)

BOOST_AUTO_TEST_CASE(a_second_sale_is_seen) {
  Fixture fixture;
  BOOST_TEST(fixture.reserve(1, "C-1") == "");
  BOOST_TEST(fixture.reserve(2, "C-2") == "");
  BOOST_TEST(fixture.reserve(3, "C-1", {"W"}) == "");
  BOOST_TEST(fixture.reserve(4, "C-1") == "V/C-1: 1 4;");
  BOOST_TEST(fixture.hold(5, "C-2", 10) == "V/C-2: 2 5;");
  BOOST_TEST(fixture.occupied.size() == 3u);
  BOOST_TEST(fixture.occupied.at({"V", "C-1"}) == "1");  // the first sale stands
}

BOOST_AUTO_TEST_CASE(cancel_frees_its_own_suite_alone) {
  Fixture fixture;
  fixture.reserve(1, "C-1");
  fixture.reserve(2, "C-2");
  fixture.cancel(1, "C-1");
  BOOST_TEST(fixture.reserve(3, "C-1") == "");
  BOOST_TEST(fixture.reserve(4, "C-2") == "V/C-2: 2 4;");
  fixture.cancel(1, "C-1");  // no longer its suite
  BOOST_TEST(fixture.reserve(5, "C-1") == "V/C-1: 3 5;");
}

BOOST_DATA_TEST_CASE(a_hold_frees_its_suite_exactly_at_its_expiry, boost::unit_test::data::make({9, 10, 11}), second) {
  Fixture fixture;
  fixture.hold(1, "C-1", 10);
  fixture.at(static_cast<std::uint64_t>(second));
  BOOST_TEST(fixture.reserve(2, "C-1") == (second < 10 ? "V/C-1: 1 2;" : ""));
}

BOOST_AUTO_TEST_CASE(confirm_keeps_a_hold_beyond_its_expiry) {
  Fixture fixture;
  fixture.hold(1, "C-1", 10);
  fixture.confirm(1, "C-1");
  fixture.at(100);
  BOOST_TEST(fixture.reserve(2, "C-1") == "V/C-1: 1 2;");
}

BOOST_AUTO_TEST_CASE(the_time_of_an_earlier_hold_means_nothing_to_a_later_booking) {
  Fixture fixture;
  fixture.hold(1, "C-1", 10);
  fixture.cancel(1, "C-1");
  fixture.reserve(1, "C-1");
  fixture.hold(2, "C-2", 10);
  fixture.at(10);
  fixture.hold(2, "C-2", 30);
  fixture.at(20);
  BOOST_TEST(fixture.reserve(3, "C-1") == "V/C-1: 1 3;");
  BOOST_TEST(fixture.reserve(3, "C-2") == "V/C-2: 2 3;");
}

BOOST_AUTO_TEST_CASE(what_was_refused_or_only_shown_sells_nothing) {
  Fixture fixture;
  const booking::BookingView view = view_of(1, "C-1");
  const booking::Result exists{false, booking::Reason::booking_exists, view};
  BOOST_TEST(fixture.occupancy.note(booking::Reserve{}, exists).empty());
  fixture.note(booking::Show{}, view);
  fixture.note(booking::Confirm{}, view);
  BOOST_TEST(fixture.occupied.empty());
  // The view of a refusal tells a customer that the suite is theirs.
  fixture.reserve(2, "C-1");
  BOOST_TEST(sales(fixture.occupancy.note(booking::Reserve{}, exists)) == "V/C-1: 1 2;");
}

BOOST_AUTO_TEST_CASE(a_prolonged_hold_ends_at_its_new_time) {
  Fixture fixture;
  fixture.hold(1, "C-1", 10);
  fixture.note(booking::Prolong{}, view_of(1, "C-1", {"V"}, 20));
  fixture.at(19);
  BOOST_TEST(fixture.reserve(2, "C-1") == "V/C-1: 1 2;");
  fixture.at(20);
  BOOST_TEST(fixture.reserve(3, "C-1") == "");
}

BOOST_AUTO_TEST_CASE(a_booking_has_its_suite_on_each_of_its_voyages) {
  Fixture fixture;
  fixture.reserve(1, "C-1", {"V", "W", "X"});
  BOOST_TEST(fixture.reserve(2, "C-1", {"U", "W", "X"}) == "W/C-1: 1 2;X/C-1: 1 2;");
  BOOST_TEST(fixture.note(booking::ChangeSuite{}, view_of(1, "C-1", {"W", "X", "Y"})) == "");
  BOOST_TEST(fixture.reserve(3, "C-1", {"V", "Y"}) == "Y/C-1: 1 3;");
  fixture.occupancy.note(booking::CloseVoyage{"W"}, {true, booking::Reason::none, booking::ClosedView{"W", 1}});
  BOOST_TEST(!fixture.occupied.contains({"W", "C-1"}));
  BOOST_TEST(fixture.reserve(4, "C-1", {"X"}) == "X/C-1: 1 4;");
  fixture.cancel(1, "C-1");
  BOOST_TEST(fixture.reserve(5, "C-1", {"X", "Y"}) == "");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace breakwater::audit::occupancy_test
