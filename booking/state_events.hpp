// Describes the state of a booking machine as events that would lead to it.
#pragma once

#include "booking/booking_machine.hpp"

namespace breakwater::booking {

// It makes the events one by one, because a state may have millions. All inventory events come first, because a booking
// may span any of the voyages. One thread; the machine must outlive this object, and must not change.
class StateEvents {
 public:
  explicit StateEvents(const BookingMachine& machine);
  // Returns nothing after the last event.
  std::optional<Event> next();

 private:
  std::optional<Event> of_inventory(const ClassLeg& at, std::size_t step) const;
  std::optional<Event> of_bookings(const ClassLeg& at, std::size_t step) const;

  const Inventory& inventory_;
  const Bookings& bookings_;
  std::set<std::string, std::less<>>::const_iterator next_closed_;
  ClassLegs classes_;     // sorted by voyage and class; visited twice, for inventory and for bookings
  std::size_t done_ = 0;  // how many of those visits are finished
  std::size_t step_ = 0;  // within a class
};

}  // namespace breakwater::booking
