#include "booking/state_events.hpp"

namespace breakwater::booking {

StateEvents::StateEvents(const BookingMachine& machine)
    : inventory_(machine.inventory()), bookings_(machine.bookings()), next_closed_(inventory_.closed().begin()) {
  for (const auto& [name, at] : inventory_.voyages()) {
    for (const auto& [class_name, position] : inventory_.voyage(at).classes()) classes_.push_back({at, position});
  }
}

std::optional<Event> StateEvents::next() {
  if (next_closed_ != inventory_.closed().end()) return Event{Event::Type::closed, {*next_closed_++}};
  for (; done_ < 2 * classes_.size(); ++done_, step_ = 0) {
    const ClassLeg& at = classes_[done_ % classes_.size()];
    const SuiteClass& suite_class = inventory_.voyage(at.voyage).suite_class(at.suite_class);
    const bool is_inventory = done_ < classes_.size();
    while (step_ < suite_class.suites.size() + (is_inventory ? 1 : suite_class.waitlist.size())) {
      if (auto event = is_inventory ? of_inventory(at, step_++) : of_bookings(at, step_++)) return event;
    }
  }
  return std::nullopt;
}

// Step 0 gives the event that opens the class. Each later step looks at one suite, and gives an event if it is closed.
std::optional<Event> StateEvents::of_inventory(const ClassLeg& at, std::size_t step) const {
  const Voyage& voyage = inventory_.voyage(at.voyage);
  const SuiteClass& suite_class = voyage.suite_class(at.suite_class);
  if (step == 0) {
    Event opening{Event::Type::opened, {voyage.name()}, suite_class.name};
    for (const SuiteIndex index : suite_class.suites) opening.suites.emplace_back(voyage.suite_name(index));
    return opening;
  }
  const SuiteIndex index = suite_class.suites[step - 1];
  if (!voyage.suite(index).is_closed) return std::nullopt;
  return Event{Event::Type::suite_closed, {voyage.name()}, suite_class.name, std::string(voyage.suite_name(index))};
}

// The first steps give the booking of each suite, and the later steps the waitlist.
std::optional<Event> StateEvents::of_bookings(const ClassLeg& at, std::size_t step) const {
  using enum Event::Type;
  const SuiteClass& suite_class = inventory_.voyage(at.voyage).suite_class(at.suite_class);
  if (step >= suite_class.suites.size()) {
    const Waiter& waiter = suite_class.waitlist[step - suite_class.suites.size()];
    return event_of(waitlisted, bookings_.at(waiter.booking), inventory_);
  }
  const Suite& suite = inventory_.suite({at.voyage, suite_class.suites[step]});
  if (!suite.is_taken()) return std::nullopt;
  const Booking booking = bookings_.at(suite.booking);
  if (booking.legs.front().voyage != at.voyage) return std::nullopt;
  const Event::Type type = booking.state == BookingState::held       ? held
                           : booking.state == BookingState::reserved ? reserved
                                                                     : confirmed;
  return event_of(type, booking, inventory_);
}

}  // namespace breakwater::booking
