// Measures a whole plan: first its cases, then its attacks, one live group at a time.
#pragma once

#include <functional>

#include "bench/live/attacks/run_attack.hpp"
#include "bench/live/run_case.hpp"

namespace breakwater {

struct BenchPlan {
  std::vector<bench::BenchCase> cases;
  std::vector<bench::Attack> attacks;
  bench::BenchCase attacked;  // the group that every attack runs against
};

struct BenchFindings {
  bench::Calibration calibration;
  std::vector<bench::CaseResult> cases;
  std::optional<bench::AttackReport> attacks;
  std::string ended_early;  // why, in one line; empty if the plan was finished
};

// Tells `progress` of each step. Stops on an interrupt or a failure, and keeps the results so far. Throws UserError.
BenchFindings measure_plan(const BenchPlan& plan, const BenchTiming& timing,
                           const std::function<void(const std::string&)>& progress);

}  // namespace breakwater
