// Builds the HTTP responses of the booking API. gateway/api/openapi.json describes them.
#pragma once

#include "booking/booking_machine.hpp"
#include "breakwater/client.hpp"
#include "gateway/http/server.hpp"

namespace breakwater::gateway {

// Adds the members "split" and "fewest_changes", if the refusal offers a stay with changes of suite.
void add_split_stay(Json& object, const booking::Result& result);
// The JSON of a voyage. With `suites`, it lists them all. Unless `names_bookings`, a suite that a booking has lacks the
// member "booking", because null would say that no booking has it.
std::string voyage_json(const booking::Voyage& voyage, const booking::VoyageView* suites = nullptr,
                        bool names_bookings = false);
// Adds the member "slot" to a JSON object.
HttpResponse object_response(std::string object, std::uint64_t slot);

// The answer to a read of one booking. `owner` is the name of owner_in(result).
HttpResponse booking_response(const booking::Result& result, std::string_view owner, std::uint64_t slot);
// The refusal of a read. Its status is always 404.
HttpResponse not_found_response(booking::Reason reason, std::uint64_t slot);

// The response to a write that has a result. It depends only on the arguments, so every retry gets the same response.
HttpResponse write_response(const booking::Command& command, bool has_key, const booking::Result& result,
                            std::string_view owner, std::uint64_t slot);
// The answer to a request that has no result. `time_ahead_s` is from GroupTime::seconds_ahead_of().
HttpResponse failure_response(const Client::Answer& answer, std::uint64_t time_ahead_s = 0);
// 503 for an attempt whose caller gave no deadline, if the group has refused the one that the gateway gave it.
HttpResponse default_deadline_response();
// 503 for a gateway whose clock is far from the group's agreed time. `direction` is "ahead of" or "behind".
HttpResponse clock_response(std::uint64_t seconds, std::string_view direction);

}  // namespace breakwater::gateway
