// Formats output: JSON for scripts, and values for people.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>

#include "audit/audit.hpp"
#include "breakwater/booking.hpp"
#include "breakwater/server.hpp"
#include "core/sessions/call.hpp"
#include "crypto/clients.hpp"

namespace breakwater::cli {

using Json = nlohmann::ordered_json;

// Replaces invalid UTF-8 instead of throwing.
inline std::string json_line(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace); }
// One document on one line of stdout.
void print_json(const Json& json);

// Null stands for an empty text or a missing value. An id or a slot becomes its number.
inline Json or_null(std::string_view text) { return text.empty() ? Json(nullptr) : Json(text); }
template <class T>
Json or_null(const std::optional<T>& given) {
  if (!given) return nullptr;
  if constexpr (requires { given->value; }) return given->value;
  else return *given;
}

// Formats a value for people. Quotes a name that could be mistaken for several fields.
std::string as_word(const Json& value);
// The fields of a command or result as words, without its "kind". It has either "voyage" or "voyages".
std::vector<std::pair<std::string, std::string>> field_words(const Json& object);
// A few voyages as "V1,V2,V3", and many as "V1,...,V90 (90)".
std::string voyages_text(const std::vector<std::string>& voyages);
// Lists all voyages in indented lines, each after a newline. Empty if voyages_text() names them all.
std::string voyage_lines(const std::vector<std::string>& voyages);
// What call_json() returns, as "key K, deadline T". Empty if the call has neither.
std::string call_text(const Json& call);
// Agreed time, to the second: "2030-01-31 12:00:00 UTC".
std::string utc_text(std::uint64_t us);
// "17" in the shared session, and "40312:17" in session 40312.
std::string request_name(RequestNumber number);
// A number in the shared session. Otherwise the name, because JavaScript rounds numbers above 2^53.
Json request_json(RequestNumber number);

// Rounds to three decimals, the precision of the measurements. Returns null for a value that was not measured.
Json rounded(double value);
Json rounded(const std::optional<double>& value);

// Returns {"kind":"reserve", its arguments}, or {"kind":"malformed"} for a command that did not decode.
Json command_json(const std::optional<booking::Command>& command);
// The same for an encoded command, which may also be a command about the group.
Json command_json(ByteView encoded, const Program& program);
// Returns {"outcome","reason","result"}, or null if the result does not decode. A repeat also has "repeated", and the
// "first_sequence" if its result was kept. If the command did not run, the outcome is "not_run".
Json outcome_json(const CommandOutcome& outcome, const Program& program, const Clients& clients);
// Returns {"outcome","reason","result"}. A refusal has no "result", but `booking_exists` may have the booking as
// "existing". `clients` names the owners.
Json outcome_json(const booking::Result& result, const Clients& clients);
// Returns {"key","deadline_us"}. Each is null if the call has none.
Json call_json(const CallHeader& call);
// "safe", "violated" or "indeterminate".
std::string_view verdict_name(const audit::Report& report);
// [{"voyage","suite","bookings","sequence"}]
Json sales_json(const std::vector<audit::DoubleSale>& double_sold);

}  // namespace breakwater::cli
