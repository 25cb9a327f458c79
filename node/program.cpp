#include "node/program.hpp"

#include "booking/booking_machine.hpp"
#include "chain/rules.hpp"

namespace breakwater {

Program this_program() {
  return {kRulesWithNotices, [](std::uint64_t seed) -> std::unique_ptr<StateMachine> {
            return std::make_unique<booking::BookingMachine>(seed);
          }};
}

}  // namespace breakwater
