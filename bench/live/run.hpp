// Runs a benchmark: measures each point of a plan, and collects the result. docs/performance.md explains the method.
#pragma once

#include "bench/live/measured_group.hpp"

namespace breakwater {

struct BenchRun {
  bench::Plan plan;
  BenchTiming timing;
  bool ends_when_saturated = false;        // after the first point at which all groups are far behind an open loop
  std::optional<ClusterDir> running = {};  // absent: each case gets a fresh group
};

// Measures one point after the other. A point's groups take turns in rounds, each round in a random order. A fresh
// group that fails leaves its point, and the others go on. An interrupt, or the failure of a running group, ends the
// run; the result then has the points that were finished. Throws UserError.
bench::Result run_bench(const BenchRun& run, const BenchProgress& progress);

}  // namespace breakwater
