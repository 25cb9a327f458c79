// What each step of the benchmark suite costs: two cases that differ in one thing.
#pragma once

#include "bench/result.hpp"

namespace breakwater::bench {

struct Step {
  std::string what;  // "a signature on every vote"
  const CaseResult* from = nullptr;
  const CaseResult* to = nullptr;

  // Below 1: the step makes the group slower.
  double throughput_ratio() const { return to->throughput_per_s.median / from->throughput_per_s.median; }
  double added_cpu_us() const { return to->cpu_us_per_command.median - from->cpu_us_per_command.median; }
  double added_p50_us() const { return to->p50_us.median - from->p50_us.median; }
};

// Returns all steps between measured cases, in the order of the benchmark suite. Steps with the product's parameters
// come first. `results` must outlive the steps.
std::vector<Step> steps_of(const std::vector<CaseResult>& results);

}  // namespace breakwater::bench
