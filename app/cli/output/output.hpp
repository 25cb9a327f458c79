// Formats output: JSON for scripts, and values for people.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>

#include "breakwater/booking.hpp"
#include "breakwater/server.hpp"
#include "replica/audit/models/occupancy.hpp"

namespace breakwater::cli {

using Json = nlohmann::ordered_json;

// One document on one line of stdout.
void print_json(const Json& json);

// Formats a value for people. Quotes a name that could be mistaken for several fields.
std::string as_word(const Json& value);

// Rounds to three decimals, the precision of the measurements. Returns null for a value that was not measured.
Json rounded(double value);
Json rounded(const std::optional<double>& value);

// Returns {"kind":"reserve", its arguments}, or {"kind":"malformed"} for a command that did not decode.
Json command_json(const std::optional<booking::Command>& command);
// The same for an encoded command, which may also be a command about the group.
Json command_json(ByteView encoded, const Program& program);
// Returns {"outcome","reason","result"} for an encoded result, otherwise null.
Json outcome_json(ByteView encoded, const Program& program);
// Returns the `result` field of the JSON output: an object, or null.
Json result_json(const booking::Result& result);
// [{"voyage","suite","bookings","sequence"}]
Json sales_json(const std::vector<audit::DoubleSale>& double_sold);
Json reason_json(const booking::Result& result);
std::string_view outcome_name(const booking::Result& result);

}  // namespace breakwater::cli
