// Compares two results of the benchmark.
#pragma once

#include <optional>
#include <vector>

#include "charts/json_fields.hpp"

namespace breakwater::bench {

// One figure that both results have.
struct Difference {
  std::string name;    // of a case, or of a cost: "signatures for a few busy clients"
  std::string figure;  // its name in the JSON, such as "throughput_per_s"
  double before = 0, after = 0;
  // Whether the two 95 % intervals do not overlap. Empty if a result has no interval, because it has only one window.
  std::optional<bool> exceeds_noise;
};

struct Comparison {
  std::vector<Difference> differences;
  std::vector<std::string> warnings;  // clauses: what else than the program may explain a difference
};

// Takes two documents of `bench --json`. Cases are matched by their names.
Comparison compare_results(const charts::Json& before, const charts::Json& after);

}  // namespace breakwater::bench
