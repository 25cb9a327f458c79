// Events: the changes to suites and bookings that the change feed reports. docs/integrate/feed.md describes them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "booking/limits.hpp"
#include "breakwater/booking_results.hpp"
#include "core/ids.hpp"

namespace breakwater::booking {

// One change. A field that does not apply to its type is empty.
struct Event {
  enum class Type : std::uint8_t {
    opened,
    extended,
    reserved,
    held,
    confirmed,
    changed,
    cancelled,
    hold_expired,
    waitlisted,
    suite_closed,
    suite_reopened,
    closed,  // the one voyage in `voyages` is closed: each booking loses it, and ends if it has no other voyage
    prolonged,
  };
  Type type;
  std::vector<std::string> voyages;  // all those of the booking; exactly one if the type is about inventory
  std::string suite_class = {}, suite = {};
  std::optional<BookingId> booking = {};
  std::optional<ClientId> owner = {};          // of the booking
  std::uint64_t hold_expires_us = 0;           // while the booking is held
  std::vector<std::string> suites = {};        // only for `opened` and `extended`: the new suites
  std::vector<std::string> from_voyages = {};  // only for `changed`: the booking's voyages before
  std::string from_suite = {};                 // only for `changed`: its suite before
};

struct Booking;
class Inventory;
// Makes an event that describes the booking as it is now.
Event event_of(Event::Type type, const Booking& booking, const Inventory& inventory);

}  // namespace breakwater::booking
