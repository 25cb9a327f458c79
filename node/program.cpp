#include "node/program.hpp"

#include "booking/booking_machine.hpp"

namespace breakwater {

Program this_program() {
  return {booking::kRulesOfSites, [](std::uint64_t seed) -> std::unique_ptr<StateMachine> {
            return std::make_unique<booking::BookingMachine>(seed);
          }};
}

}  // namespace breakwater
