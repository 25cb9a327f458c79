// Reduces a scenario to the parts that make it fail in the simulator.
#pragma once

#include <functional>

#include "lab/scenario/scenario.hpp"

namespace breakwater::scenario {

struct Shrunk {
  Scenario scenario;
  std::string failure;  // how both scenarios fail, such as "it violates agreement"
  std::size_t runs = 0;
};

// Removes rules, steps, load, network noise and Byzantine replicas while the scenario still fails in the same way. That
// is the first of these that applies: the program aborts, a suite is sold twice, a property is violated, the run is not
// safe, it is not live, it differs from what is expected, or too many liars break a property. Expectations that only
// the removed parts met are removed too. Delta debugging (Zeller and Hildebrandt, 2002): unless `max_runs` ends the
// search, no single part of the result can go. A long scenario may get another seed. If it fails only under its mutant,
// so does the result.
//
// Returns nothing if the scenario does not fail. `progress` is called after each run. Each run is a child process, so
// the caller must have no other thread. Throws std::system_error if it cannot start one.
std::optional<Shrunk> shrink(const Scenario& scenario, std::size_t max_runs,
                             const std::function<void(const Shrunk&)>& progress = {});

// Whether simulate() would fail an assertion. It asks a child process, as shrink() does.
bool aborts(const Scenario& scenario);
// For a child process: from now on, a failed assertion prints nothing and leaves no core file.
void silence_aborts();

}  // namespace breakwater::scenario
