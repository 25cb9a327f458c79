// Voyages, suites and bookings as SQL tables, and what each event does to them. docs/booking-site.md describes them.
#pragma once

#include "gateway/feed/database.hpp"

namespace breakwater::feed {

// Raise this version whenever the tables change.
inline constexpr const char* kTablesVersion = "3";

// For these three functions, the caller has begun a transaction. They throw UserError.
void create_tables(Database& database);
void empty_tables(Database& database);
// `json` is a line of the feed. `index` orders the events of one slot.
void apply_event(Database& database, std::string_view json, std::size_t index);

}  // namespace breakwater::feed
