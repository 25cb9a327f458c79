// Prints what `bench` has found.
#pragma once

#include "app/cli/output/output.hpp"
#include "bench/result.hpp"

namespace breakwater::cli {

// Returns the document for `bench --json`. Figures that were not measured are null.
Json bench_json(const bench::Result& result);

void print_bench(const bench::Result& result);

}  // namespace breakwater::cli
