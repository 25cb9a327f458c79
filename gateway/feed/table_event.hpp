// Reads from a line of the feed what the SQL tables need.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace breakwater::feed {

// The fields that event_json() writes. A field that is null or missing has no value.
struct TableEvent {
  std::optional<std::string> type, slot, time, voyage, suite_class, suite, from_suite, booking, client, hold_expires;
  std::vector<std::string> voyages, from_voyages, suites;
};

// Throws UserError if `json` is no event.
TableEvent parse_table_event(std::string_view json);

}  // namespace breakwater::feed
