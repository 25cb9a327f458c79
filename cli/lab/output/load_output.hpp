// The result of `load` and `replay`.
#pragma once

#include "bench/live/load.hpp"
#include "cli/output/printer.hpp"

namespace breakwater::cli {

// How many commands were accepted or refused, and how fast. `cleanup` tells the user which voyages and bookings the
// load has left in the group. It may be empty.
CommandResult load_result(const LoadTotals& totals, double seconds, const std::string& cleanup = "");

}  // namespace breakwater::cli
