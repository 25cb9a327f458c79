// Voyages, suites and bookings as SQL tables, and what each event does to them. docs/integrate/feed.md describes them.
#pragma once

#include "gateway/feed/database.hpp"

namespace breakwater::feed {

// Raise this version whenever the tables change.
inline constexpr const char* kTablesVersion = "3";

// Visits events, as lines of JSON.
using Events = std::function<void(const std::function<void(std::string_view)>& visit)>;

// For these three functions, the caller has begun a transaction. They throw UserError.
void create_tables(Database& database);
void empty_tables(Database& database);
// The first event must be the first of its slot. Returns their number. It holds a bounded number of rows in memory.
std::size_t apply_events(Database& database, const Events& events);

}  // namespace breakwater::feed
