// How the booking machine describes its state and its changes as events.
#include "booking/booking_machine.hpp"

namespace breakwater::booking {

Event BookingMachine::event_of(Event::Type type, const BookingId& id, const Booking& booking) const {
  const Leg& first = booking.legs.front();
  Event event{.type = type, .voyages = voyages_of(booking.legs), .booking = id, .owner = booking.owner};
  const bool waits = booking.state == BookingState::waiting;
  event.suite_class =
      inventory_.voyage(first.voyage).suite_class(waits ? first.suite : inventory_.suite(first).suite_class).name;
  if (!waits) event.suite = inventory_.suite(first).name;
  if (booking.state == BookingState::held) event.hold_expires_us = booking.expires_us;
  return event;
}

// All inventory comes first, because a booking may have any of the voyages.
void BookingMachine::replay_state(const std::function<void(Event)>& emit) const {
  using enum Event::Type;
  const auto for_each_class = [this](const auto& visit) {
    for (const auto& [name, at] : inventory_.voyages()) {
      const Voyage& voyage = inventory_.voyage(at);
      for (const auto& [class_name, position] : voyage.classes()) visit(at, voyage, voyage.suite_class(position));
    }
  };
  for (const std::string& name : inventory_.closed()) emit({closed, {name}});
  for_each_class([&](VoyageIndex, const Voyage& voyage, const SuiteClass& suite_class) {
    Event opening{opened, {voyage.name()}, suite_class.name};
    for (const SuiteIndex index : suite_class.suites) opening.suites.push_back(voyage.suite(index).name);
    emit(std::move(opening));
    for (const SuiteIndex index : suite_class.suites) {
      const Suite& suite = voyage.suite(index);
      if (suite.is_closed) emit({suite_closed, {voyage.name()}, suite_class.name, suite.name});
    }
  });
  for_each_class([&](VoyageIndex at, const Voyage& voyage, const SuiteClass& suite_class) {
    for (const SuiteIndex index : suite_class.suites) {
      const std::optional<BookingId>& id = voyage.suite(index).booking;
      if (!id) continue;
      const Booking& booking = *bookings_.find(*id);
      const Event::Type type = booking.state == BookingState::held       ? held
                               : booking.state == BookingState::reserved ? reserved
                                                                         : confirmed;
      if (booking.legs.front().voyage == at) emit(event_of(type, *id, booking));
    }
    for (const Waiter& waiter : suite_class.waitlist)
      emit(event_of(waitlisted, waiter.booking, *bookings_.find(waiter.booking)));
  });
}

std::optional<AgreedTime> BookingMachine::next_expiry() const {
  return holds_.empty() ? std::nullopt : std::optional(AgreedTime(holds_.begin()->first));
}

}  // namespace breakwater::booking
