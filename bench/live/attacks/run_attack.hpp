// Throughput under attack, measured on real processes.
#pragma once

#include "bench/attack.hpp"
#include "bench/live/run_case.hpp"

namespace breakwater {

// Both functions create a new cluster directory in `dir`, and remove `dir` and its contents at the end. Both throw
// UserError, and ExperimentFailed when interrupted.

// Measures the fault-free group for the windows of `timing`. Also throws ExperimentFailed if the group does not answer.
bench::FaultFree measure_fault_free(const bench::BenchCase& bench_case, const BenchTiming& timing,
                                    const std::filesystem::path& dir);

// The attack begins under load, about two windows after the warm-up. It lasts to the end of the run: the windows of
// `timing`, plus twice the primary's timeout. If the group does not answer, the result has `failure` set.
bench::AttackResult measure_attack(const bench::Attack& attack, const bench::BenchCase& bench_case,
                                   const BenchTiming& timing, const bench::FaultFree& fault_free,
                                   const std::filesystem::path& dir);

}  // namespace breakwater
