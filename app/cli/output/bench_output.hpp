// Prints the benchmark suite for `bench`.
#pragma once

#include "app/cli/output/output.hpp"
#include "bench/result.hpp"

namespace breakwater::cli {

// Returns the document for `bench --json`. The figures of a case that could not be measured are null.
Json bench_json(const bench::Calibration& calibration, const std::vector<bench::CaseResult>& results);

void print_bench(const bench::Calibration& calibration, const std::vector<bench::CaseResult>& results);

}  // namespace breakwater::cli
