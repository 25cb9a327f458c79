// Prints what `bench` has found.
#pragma once

#include "bench/result.hpp"
#include "cli/output/output.hpp"

namespace breakwater::cli {

// Returns the document for `bench --json`. Figures that were not measured are null.
Json bench_json(const bench::Result& result, double p99_bound_ms);

// Prints that document as a table. The last line is its sentence.
void print_bench(const Json& result);

}  // namespace breakwater::cli
