// Generates the commands of a benchmark's load: reservations that are never cancelled.
#pragma once

#include "breakwater/booking.hpp"

namespace breakwater::bench {

// Each command reserves the lowest free suite of a voyage, and the voyages sell out one after the other. A plain value.
struct Workload {
  static constexpr std::uint32_t kMinPayload = 15, kMaxBookingPayload = 72, kMaxPayload = 3000;

  // Up to kMaxBookingPayload, this is the size of a booking's voyage, class and id together, which are padded to fit.
  // No booking is larger. So above that, each command is an `open` of this size for a class that exists: the only large
  // command that changes nothing. The group refuses it as `voyage_exists`, and only an operator may send it.
  std::uint32_t payload_bytes = 16;
  std::string prefix = {};                             // of each voyage's name and each booking's id
  std::uint32_t suites = booking::kMaxSuitesPerClass;  // of each voyage

  // For a group with real bookings. The prefix is `name` and 40 random bits, so that no name or id belongs to others.
  static Workload with_unique_names(std::string_view name);

  bool makes_bookings() const { return payload_bytes <= kMaxBookingPayload; }
  // Commands and voyages are numbered from 0. An operator must execute opening(voyage_of(n)) before command(n).
  std::uint64_t voyage_of(std::uint64_t command) const { return makes_bookings() ? command / suites : 0; }
  booking::Open opening(std::uint64_t voyage) const;
  Bytes command(std::uint64_t number) const;
  bool is_expected(const booking::Result& result) const;
};

}  // namespace breakwater::bench
