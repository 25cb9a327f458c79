// What happened to a suite or a booking. The change feed consists of these; docs/booking-site.md describes them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "booking/limits.hpp"
#include "breakwater/booking_results.hpp"
#include "core/ids.hpp"

namespace breakwater::booking {

// A text that does not apply to the type is empty.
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
    closed,
  };
  Type type;
  std::string voyage, suite_class = {}, suite = {};
  std::optional<BookingNumber> booking = {};
  std::optional<ClientId> owner = {};             // of the booking
  std::uint64_t hold_expires_us = 0;              // while the booking is held
  std::vector<std::string> suites = {};           // opened, extended: the new ones
  std::string from_voyage = {}, from_suite = {};  // changed
};

}  // namespace breakwater::booking
