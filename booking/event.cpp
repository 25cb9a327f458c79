#include "booking/event.hpp"

#include "booking/bookings.hpp"

namespace breakwater::booking {

Event event_of(Event::Type type, const Booking& booking, const Inventory& inventory) {
  const Leg& first = booking.legs.front();
  Event event{
      .type = type, .voyages = inventory.voyage_names(booking.legs), .booking = booking.id, .owner = booking.owner};
  const bool waits = booking.state == BookingState::waiting;
  event.suite_class =
      inventory.voyage(first.voyage).suite_class(waits ? first.suite : inventory.suite(first).suite_class).name;
  if (!waits) event.suite = inventory.suite_name(first);
  if (booking.state == BookingState::held) event.hold_expires_us = booking.expires_us;
  return event;
}

}  // namespace breakwater::booking
