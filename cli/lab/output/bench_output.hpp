// Turns the measurements of `bench` into its JSON and its table.
#pragma once

#include "bench/result.hpp"
#include "cli/output/output.hpp"

namespace breakwater::cli {

// In the JSON, figures that were not measured are null. The text is a table, and its last line sums up the result.
CommandResult bench_result(const bench::Result& result, double p99_bound_ms);

}  // namespace breakwater::cli
