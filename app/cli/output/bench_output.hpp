// Prints the cost ladder for `bench`.
#pragma once

#include "bench/result.hpp"
#include "app/cli/output/output.hpp"

namespace breakwater::cli {

// Returns the document for `bench --json`. The figures of a rung that could not be measured are null.
Json bench_json(const bench::Calibration& calibration, const std::vector<bench::RungResult>& results);

void print_bench(const bench::Calibration& calibration, const std::vector<bench::RungResult>& results);

}  // namespace breakwater::cli
