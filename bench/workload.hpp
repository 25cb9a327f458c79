// Generates the commands of a benchmark's load: reservations that are never cancelled, null operations, or the sample
// commands of a service of one's own.
#pragma once

#include "breakwater/booking.hpp"
#include "lab/services.hpp"

namespace breakwater::bench {

// Under the booking service, each command reserves the lowest free suite of a voyage, and the voyages sell out one
// after the other. A plain value.
struct Workload {
  static constexpr std::uint32_t kMinPayload = 15, kMaxBookingPayload = 72, kMaxPayload = 3000;
  static constexpr std::uint32_t kAllPpm = 1'000'000;

  // Up to kMaxBookingPayload, this is the size of a booking's voyage, class and id together, which are padded to fit.
  // No booking is larger. So above that, each command is an `open` of this size for a class that exists: the only large
  // command that changes nothing. The group refuses it as `voyage_exists`, and only an operator may send it.
  // For the null service, it is the size of the argument. A service of one's own ignores it.
  std::uint32_t payload_bytes = 16;
  std::string prefix = {};                             // of each voyage's name and each booking's id
  std::uint32_t suites = booking::kMaxSuitesPerClass;  // of each voyage

  sim::OwnService service = {};
  std::uint32_t reply_bytes = 0;  // of the null service
  // The share of the calls that only read. Without it, a service of one's own gets its samples as they come.
  std::optional<std::uint32_t> reads_ppm = {};
  // An empty state of `service`, which tells the reads among its samples from the writes.
  std::shared_ptr<const StateMachine> machine = service ? service.make() : nullptr;

  // For a group with real bookings. The prefix is `name` and 40 random bits, so that no name or id belongs to others.
  static Workload with_unique_names(std::string_view name);

  bool is_null() const { return service.name == kNullService; }
  bool makes_bookings() const { return !service && payload_bytes <= kMaxBookingPayload; }
  // Calls are numbered from 0. The reads are spread evenly among them.
  bool is_read(std::uint64_t call) const;

  // Writes and reads are each numbered from 0. Both throw UserError if the service has no such sample command. Under
  // the booking service, an operator must execute opening(voyage_of(n)) before command(n), and opening(0) before a
  // read.
  Bytes command(std::uint64_t number) const;
  Bytes read(std::uint64_t number) const;
  std::uint64_t voyage_of(std::uint64_t command) const { return makes_bookings() ? command / suites : 0; }
  booking::Open opening(std::uint64_t voyage) const;
  // For a write of the booking service.
  bool is_expected(const booking::Result& result) const;
};

}  // namespace breakwater::bench
