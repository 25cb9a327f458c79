// Prints what `bench --regions` has found.
#pragma once

#include "bench/result.hpp"

namespace breakwater::cli {

// A row for each region of the leader, and columns for each engine. The caller guarantees cases with a placement.
void print_regions(const std::vector<bench::CaseResult>& cases);

}  // namespace breakwater::cli
