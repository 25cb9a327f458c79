// Prints what `bench` has found.
#pragma once

#include "bench/result.hpp"
#include "cli/output/output.hpp"

namespace breakwater::cli {

// Returns the document for `bench --json`. Figures that were not measured are null.
Json bench_json(const bench::Result& result);

void print_bench(const bench::Result& result);

}  // namespace breakwater::cli
