// The result of `replay` and of `load`: how many commands were accepted or refused, and how fast.
#pragma once

#include "bench/load_totals.hpp"
#include "cli/output/printer.hpp"

namespace breakwater::cli {

// `cleanup` tells the user which voyages and bookings the load has left in the group. It may be empty.
CommandResult load_result(const LoadTotals& totals, double seconds, const std::string& cleanup = "");

}  // namespace breakwater::cli
