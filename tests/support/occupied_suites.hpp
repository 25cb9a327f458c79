// Lists the suites that a booking machine has sold or holds.
#pragma once

#include <algorithm>

#include "booking/booking_machine.hpp"
#include "booking/names.hpp"

namespace breakwater::booking {

struct Occupied {
  std::string voyage, suite;
  BookingId booking;
  SuiteState state;
};

// Every suite that is not free, by voyage and suite.
inline std::vector<Occupied> occupied_suites(const BookingMachine& machine) {
  std::vector<Occupied> out;
  for (const auto& [voyage_name, at] : machine.inventory().voyages()) {
    const Voyage& voyage = machine.inventory().voyage(at);
    const auto first = static_cast<std::ptrdiff_t>(out.size());
    for (const auto& [class_name, position] : voyage.classes()) {
      for (const SuiteIndex index : voyage.suite_class(position).suites) {
        const Suite& suite = voyage.suite(index);
        if (!suite.is_taken()) continue;
        const Booking booking = machine.bookings().at(suite.booking);
        const auto state = static_cast<SuiteState>(booking.state);
        out.push_back({voyage_name, std::string(voyage.suite_name(index)), booking.id, state});
      }
    }
    std::ranges::sort(out.begin() + first, out.end(), NaturalLess{}, &Occupied::suite);
  }
  return out;
}

}  // namespace breakwater::booking
