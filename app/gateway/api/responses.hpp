// The bodies of the booking API. app/gateway/api/openapi.json describes them.
#pragma once

#include "app/gateway/http/server.hpp"
#include "booking/booking_machine.hpp"

namespace breakwater::gateway {

// A booking, as `show` or `cancel` returns it.
struct BookingDetails {
  booking::BookingNumber number;
  std::string voyage, suite_class, suite;  // no suite while it waits
  std::string_view state;
  std::uint64_t hold_expires_us = 0;
  std::uint32_t place = 0;  // on the waitlist

  // Returns nothing for a refusal. The class is empty if `machine` does not have that suite.
  static std::optional<BookingDetails> of(const booking::Result& result, const booking::BookingMachine& machine);
  std::string json() const;  // for reads, the hot path
  Json to_json() const;      // the same members, for the answer to a write
};

// With `suites`, it lists them all.
std::string voyage_json(const booking::Voyage& voyage, const booking::VoyageView* suites = nullptr);

// Both add the member "slot" to the object.
HttpResponse read_response(std::string object, std::uint64_t slot);
HttpResponse write_response(unsigned status, Json object, std::uint64_t slot);
HttpResponse refusal_response(const booking::Result& result, std::uint64_t slot);
// The refusal of a read. Its status is always 404.
HttpResponse not_found_response(const booking::Result& result, std::uint64_t slot);

// Answers 400 unless `text` is a booking number.
std::optional<booking::BookingNumber> booking_number(std::string_view text, const HttpServer::Respond& respond);

}  // namespace breakwater::gateway
