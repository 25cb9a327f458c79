// The booking service's table of bookings, with one record for each.
#pragma once

#include <optional>

#include "booking/inventory/inventory.hpp"
#include "core/ids.hpp"

namespace breakwater::booking {

enum class BookingState : std::uint8_t { held = 1, reserved = 2, confirmed = 3, expired = 4, waiting = 5 };

// A booking, as a decoded copy of its record. Call Bookings::save() to store a change.
struct Booking {
  BookingId id;
  Legs legs;  // its suite on each voyage; a waiting booking has one leg, which names a class instead
  ClientId owner;
  BookingState state = BookingState::reserved;
  std::uint32_t hold_seconds = 0;  // the hold's last requested length, kept after `confirm`; 0 if never held
  std::uint64_t expires_us = 0;    // when a hold ends or ended; for a waiting booking, its waitlist ticket
};

// A record's key is the id. Its value is varints: the state, the owner, hold_seconds, expires_us, and then the voyage
// and the suite of each leg. One thread.
class Bookings {
 public:
  std::optional<Booking> find(std::string_view id) const;
  bool is_live(std::string_view id) const;  // it exists, and is not an expired hold
  std::optional<Booking> find_live(std::string_view id) const { return is_live(id) ? find(id) : std::nullopt; }
  Booking without_legs(BookingRow row) const;  // quicker than at() for a booking on many voyages
  // The caller guarantees that the row is in use. A loaded record that does not decode gives a booking without legs.
  Booking at(BookingRow row) const;
  std::string_view id_at(BookingRow row) const { return table_.key(row); }

  BookingRow save(const Booking& booking);
  void erase(const BookingId& id) { table_.erase(id); }

  StateTable& table() { return table_; }
  const StateTable& table() const { return table_; }

 private:
  StateTable table_{"bb"};
};

}  // namespace breakwater::booking
