// Prints the summary of `replay` and of `load`.
#pragma once

#include "bench/load_totals.hpp"

namespace breakwater::cli {

// `cleanup` says what stays in the group; it may be empty.
void print_load_summary(const LoadTotals& totals, double seconds, bool json, const std::string& cleanup = "");

}  // namespace breakwater::cli
