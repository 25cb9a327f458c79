// Runs a plan. Checks safety during the faults, and then the liveness of the remaining replicas.
#pragma once

#include "faults/sim/oracles/oracles.hpp"
#include "faults/sim/plan/plan.hpp"

namespace breakwater::sim {

struct Outcome {
  std::optional<Violation> violation;
  FaultCounts faults;
  std::uint64_t commands = 0;  // submitted
  std::uint64_t slots = 0;
  std::uint64_t simulated_ms = 0;
  std::uint64_t highest_view = 0;
  std::uint64_t trace_hash = 0;
};

// `prepare` is called before the world starts, so that it can attach a trace. The run stops at the first violation.
Outcome run(const Plan& plan, const std::function<void(Cluster&)>& prepare = nullptr);

// A plan with fewer faults, liars and commands that still violates `property`. Tries at most `attempts` runs.
Plan shrink(Plan plan, const std::string& property, std::size_t attempts);

// Describes the plan as lines of text.
std::vector<std::string> describe(const Plan& plan);

}  // namespace breakwater::sim
