// Throughput under attack, measured on real processes.
#pragma once

#include "bench/attack.hpp"
#include "bench/live/run_case.hpp"

namespace breakwater {

// Measures a fault-free group for the windows of `timing`, and then a fresh group with the same settings under the
// attack. Against a lying replica, a primary's term lasts two windows, and the attack lasts one whole rotation. Any
// other attack lasts the windows and a view-change timeout, within one term.
//
// Works in `dir`, and removes it at the end. If a group does not answer, the result has `failure` set. Throws
// UserError, and ExperimentFailed when interrupted.
bench::AttackResult measure_attack(const bench::Attack& attack, const bench::BenchCase& bench_case,
                                   const BenchTiming& timing, const std::filesystem::path& dir);

}  // namespace breakwater
