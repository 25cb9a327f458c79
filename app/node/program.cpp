#include "app/node/program.hpp"

#include "booking/booking_machine.hpp"

namespace breakwater {

// This program runs one version of the rules, so its oldest is also its latest.
Program this_program() {
  return {kBookingService, kOldestRules, [](std::uint64_t seed) -> std::unique_ptr<StateMachine> {
            return std::make_unique<booking::BookingMachine>(seed);
          }};
}

}  // namespace breakwater
