// How the booking machine describes its state and its changes as events.
#include "booking/booking_machine.hpp"

namespace breakwater::booking {

Event BookingMachine::event_of(Event::Type type, BookingNumber number, const Booking& booking) const {
  const Voyage& voyage = inventory_.voyage(booking.voyage);
  Event event{.type = type, .voyage = voyage.name(), .booking = number, .owner = booking.owner};
  const bool waits = booking.state == BookingState::waiting;
  event.suite_class = voyage.suite_class(waits ? booking.suite : suite_of(booking).suite_class).name;
  if (!waits) event.suite = suite_of(booking).name;
  if (booking.state == BookingState::held) event.hold_expires_us = booking.expires_us;
  return event;
}

void BookingMachine::replay_state(const std::function<void(Event)>& emit) const {
  using enum Event::Type;
  for (const std::string& name : inventory_.closed()) emit({closed, name});
  for (const auto& [name, at] : inventory_.voyages()) {
    const Voyage& voyage = inventory_.voyage(at);
    for (const auto& [class_name, position] : voyage.classes()) {
      const SuiteClass& suite_class = voyage.suite_class(position);
      Event opening{opened, name, class_name};
      for (const SuiteIndex index : suite_class.suites) opening.suites.push_back(voyage.suite(index).name);
      emit(std::move(opening));
      for (const SuiteIndex index : suite_class.suites) {
        const Suite& suite = voyage.suite(index);
        if (suite.is_closed) emit({suite_closed, name, class_name, suite.name});
        if (!suite.booking) continue;
        const Booking& booking = *bookings_.find(*suite.booking);
        const Event::Type type = booking.state == BookingState::held       ? held
                                 : booking.state == BookingState::reserved ? reserved
                                                                           : confirmed;
        emit(event_of(type, *suite.booking, booking));
      }
      for (const Waiter& waiter : suite_class.waitlist)
        emit(event_of(waitlisted, waiter.booking, *bookings_.find(waiter.booking)));
    }
  }
}

std::optional<AgreedTime> BookingMachine::next_expiry() const {
  return holds_.empty() ? std::nullopt : std::optional(AgreedTime(holds_.begin()->first));
}

}  // namespace breakwater::booking
