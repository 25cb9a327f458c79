// Saves and loads the BookingMachine's state as Merkle leaves. Each leaf belongs to one part: the bookings, the
// inventory, the tombstones or the control plane. Everything else is derived from those.
#include <algorithm>
#include <iterator>

#include "booking/booking_machine.hpp"

namespace breakwater::booking {

std::vector<Bytes> BookingMachine::take_changed() {
  std::vector<Bytes> keys = bookings_.table().take_changed();
  std::ranges::move(inventory_.table().take_changed(), std::back_inserter(keys));
  std::ranges::move(tombstones_.take_changed(), std::back_inserter(keys));
  std::ranges::copy(control_.take_changed(), std::back_inserter(keys));
  std::ranges::sort(keys);
  return keys;
}

std::optional<Bytes> BookingMachine::leaf(ByteView key) const {
  if (ControlPlane::owns(key)) return control_.leaf(key);
  if (tombstones_.owns(key)) return tombstones_.leaf(key);
  return (inventory_.table().owns(key) ? inventory_.table() : bookings_.table()).leaf(key);
}

bool BookingMachine::load_leaf(ByteView key, ByteView value) {
  if (ControlPlane::owns(key)) return control_.load_leaf(key, value);
  if (tombstones_.owns(key)) return tombstones_.load_leaf(key, value);
  return (inventory_.table().owns(key) ? inventory_.table() : bookings_.table()).load_leaf(key, value);
}

bool BookingMachine::finish_loading() {
  if (!inventory_.finish_loading() || !bookings_.table().finish_loading()) return false;
  bool is_sound = true;
  bookings_.table().for_each([&](BookingRow row) { is_sound = is_sound && index_booking(row); });
  return is_sound;
}

// Returns false if the booking does not fit the inventory, or claims the suite or the ticket of another booking.
bool BookingMachine::index_booking(BookingRow row) {
  const Booking booking = bookings_.at(row);
  const bool waits = booking.state == BookingState::waiting;
  const auto is_valid = [&](const Leg& leg) {
    if (!inventory_.has(leg.voyage) || std::ranges::count(booking.legs, leg.voyage, &Leg::voyage) > 1) return false;
    const Voyage& voyage = inventory_.voyage(leg.voyage);
    return leg.suite < (waits ? voyage.classes().size() : voyage.size());
  };
  if (!is_booking_id(booking.id) || booking.legs.empty() || booking.legs.size() > (waits ? 1 : kMaxVoyagesPerBooking) ||
      !std::ranges::all_of(booking.legs, is_valid))
    return false;
  if (waits) {
    const auto [at, position] = booking.legs.front();
    return inventory_.voyage(at).join_waitlist(position, {booking.expires_us, row, booking.owner});
  }
  if (booking.state == BookingState::expired) {
    expired_.insert(booking);
  } else {
    for (const Leg& leg : booking.legs) {
      if (inventory_.suite(leg).is_taken()) return false;
      inventory_.voyage(leg.voyage).occupy(leg.suite, row);
    }
    if (booking.state == BookingState::held) begin_hold(booking);
  }
  return true;
}

}  // namespace breakwater::booking
