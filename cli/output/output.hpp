// Formats the values that several commands print, such as booking commands and their outcomes, as JSON and as words.
// Also writes the files that users name in options.
#pragma once

#include <filesystem>
#include <optional>
#include <ranges>

#include "audit/audit.hpp"
#include "breakwater/booking.hpp"
#include "breakwater/server.hpp"
#include "cli/output/printer.hpp"
#include "core/sessions/call.hpp"
#include "core/text/plural.hpp"
#include "crypto/clients.hpp"

namespace breakwater::cli {

// Adds the line that `describe` makes for each of the first `limit` items, and then says how many are left out.
void list_first(Lines& text, const auto& items, std::size_t limit, std::string_view noun, const auto& describe) {
  for (const auto& item : items | std::views::take(limit)) text.add("  {}", describe(item));
  if (items.size() > limit)
    text.add("  and {}; --json lists all", plural(items.size() - limit, fmt::format("more {}", noun)));
}

// Returns null for an empty text or a missing value. An id or a slot becomes its plain number.
inline Json or_null(std::string_view text) { return text.empty() ? Json(nullptr) : Json(text); }
template <class T>
Json or_null(const std::optional<T>& given) {
  if (!given) return nullptr;
  if constexpr (requires { given->value; }) return given->value;
  else return *given;
}

// Makes an object from keys and values in turn, with room for `kSpare` more members. Use it where a command prints
// millions: a braced list makes an array for each member first, and an object that grows copies all its members.
template <std::size_t kSpare = 0>
Json object_of(auto&&... keys_and_values) {
  Json json(Json::value_t::object);
  Json::object_t& members = json.get_ref<Json::object_t&>();
  members.reserve(sizeof...(keys_and_values) / 2 + kSpare);
  const auto add = [&](const auto& self, const char* key, auto&& value, auto&&... rest) -> void {
    members.emplace_back(key, std::forward<decltype(value)>(value));
    if constexpr (sizeof...(rest) > 0) self(self, std::forward<decltype(rest)>(rest)...);
  };
  add(add, std::forward<decltype(keys_and_values)>(keys_and_values)...);
  return json;
}
// The caller guarantees that the value is a string.
inline const std::string& text_of(const Json& value) { return value.get_ref<const std::string&>(); }

// Formats a value for people. Quotes a name that could be mistaken for several fields.
std::string as_word(const Json& value);
// Returns the name and the value of each field of a command or a result, except "kind". The JSON has both "voyage" and
// "voyages"; this keeps the first for one voyage, and the second for several.
std::vector<std::pair<std::string, std::string>> field_words(const Json& object);
// A few voyages as "V1,V2,V3", and many as "V1,...,V90 (90)".
std::string voyages_text(const std::vector<std::string>& voyages);
// Lists all voyages in indented lines, each after a newline. Empty if voyages_text() names them all.
std::string voyage_lines(const std::vector<std::string>& voyages);
// Formats the output of call_json() as "key K, deadline T". Empty if the call is null, or has neither.
std::string call_text(const Json& call);
// Formats microseconds since 1970, to the second: "2030-01-31 12:00:00 UTC".
std::string utc_text(std::uint64_t us);
// Names a request: "17" for request 17 of the client's default session, and "40312:17" for that of session 40312.
std::string request_name(RequestNumber number);
// Returns a number for a request of the default session. Other requests get request_name(), because their numbers may
// exceed 2^53, which JavaScript would round.
Json request_json(RequestNumber number);

// Rounds to three decimals, the precision of the measurements. Returns null for a value that was not measured.
Json rounded(double value);
Json rounded(const std::optional<double>& value);

// Returns {"kind":"reserve", its arguments}, or {"kind":"malformed"} for a command that did not decode.
Json command_json(const std::optional<booking::Command>& command);
// The same for an encoded command, which may also be a command about the group.
Json command_json(ByteView encoded, const Program& program);
// Returns {"outcome","reason","result"}, or null if the result does not decode. A repeated call also has "repeated",
// and "first_sequence" if its result was kept. If the command did not run, the outcome is "not_run".
Json outcome_json(const CommandOutcome& outcome, const Program& program, const Clients& clients);
// Returns {"outcome","reason","result"}. A refusal has no "result", but `booking_exists` may have the booking as
// "existing". `clients` names the owners.
Json outcome_json(const booking::Result& result, const Clients& clients);
// Returns a call's idempotency key and deadline, as {"key","deadline_us"}. Each is null if the call has none.
Json call_json(const CallHeader& call);
// "safe", "violated" or "indeterminate".
std::string_view verdict_name(audit::Verdict verdict);
// Returns [{"voyage","suite","bookings","sequence"}], with an entry for each suite that was sold twice.
Json sales_json(const std::vector<audit::DoubleSale>& double_sold);

// Throws UserError unless the file that `option` names can be written. Call it first, so that no long run is wasted.
void expect_writable(std::string_view option, const std::filesystem::path& file);
// Replaces the file's content, and syncs it. Throws UserError or filesystem_error with the system's reason.
void write_whole_file(const std::filesystem::path& file, std::string_view text);
// Whether the name ends in .svg, .png or the like. Commands write no HTML there, as an image viewer would fail on it.
bool is_named_as_picture(const std::filesystem::path& file);
bool is_named_as_svg(const std::filesystem::path& file);

}  // namespace breakwater::cli
