// Runs many seeds in worker processes on all processors. An outcome depends on its seed, never on the number of
// workers.
#pragma once

#include <functional>

#include "sim/run.hpp"

namespace breakwater::cli {

struct SimFailure {
  std::uint64_t seed;
  std::string property;
  std::string detail;
};

struct SimTotals {
  std::uint64_t seeds = 0, commands = 0, slots = 0, simulated_ms = 0;
  std::vector<SimFailure> failures;  // by seed
  sim::FaultCounts faults;
  std::uint64_t trace_hash = 0;  // covers all seeds; does not depend on the number of processes
};

// Runs the seeds first..last in `jobs` processes. If a process dies, its seed gets the violation "crash" and another
// process continues. With `stop_at_first`, nothing starts after a violation. Calls `progress` often.
SimTotals run_seeds(std::uint64_t first, std::uint64_t last, const sim::PlanOptions& options, std::uint32_t jobs,
                    bool stop_at_first, const std::function<void(const SimTotals&)>& progress);

}  // namespace breakwater::cli
