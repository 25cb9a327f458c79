// Runs a benchmark: measures each point of a plan, and collects the result. docs/design/measuring.md explains the
// method.
#pragma once

#include "bench/live/case_run.hpp"

namespace breakwater {

struct BenchRun {
  bench::Plan plan;
  BenchTiming timing;
  bool ends_when_saturated = false;      // end after the first point at which no group nearly keeps up
  std::vector<ClusterDir> running = {};  // empty: each case gets a fresh group
  std::optional<Executable> other_build = {};
};

// Measures one point (one load) after the other. A point's groups take turns in rounds, each round in a random order.
// If a fresh group fails, the others go on without it. An interrupt, or the failure of a running one, ends the run; the
// result then has the points that were finished. Call it before any other thread starts. Throws UserError.
bench::Result run_bench(const BenchRun& run, const BenchProgress& progress);

}  // namespace breakwater
