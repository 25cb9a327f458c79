#include "node/program.hpp"

#include "booking/booking_machine.hpp"

namespace breakwater {

Program this_program() {
  return {kBookingService, kLatestProtocolVersion,
          []() -> std::unique_ptr<StateMachine> { return std::make_unique<booking::BookingMachine>(); }};
}

}  // namespace breakwater
