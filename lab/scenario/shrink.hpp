// Reduces a scenario to the parts that make it fail in the simulator.
#pragma once

#include <functional>

#include "lab/scenario/scenario.hpp"

namespace breakwater::scenario {

struct Shrunk {
  Scenario scenario;
  std::string failure;  // how the original and this scenario fail, such as "it violates agreement"
  std::size_t runs = 0;
};

// Removes rules, steps, load, network noise and Byzantine replicas while the scenario still fails in the same way. The
// way is the first of these that applies: the program aborts, a suite is sold twice, a property is violated, the run is
// not safe, it is not live, or it differs from what is expected. Expectations that only the removed parts met go too.
// Delta debugging (Zeller and Hildebrandt, 2002): unless `max_runs` ends the search, no single part of the result can
// go. A long scenario may get another seed. If the scenario fails only under its mutant, so does the result.
//
// Returns nothing if the scenario does not fail. `progress` is called after each run. Each run is a child process, so
// the caller must have no other thread. Throws std::system_error if it cannot start one.
std::optional<Shrunk> shrink(const Scenario& scenario, std::size_t max_runs,
                             const std::function<void(const Shrunk&)>& progress = {});

// Whether simulate() would fail an assertion. It runs the scenario in a child process, as shrink() does.
bool aborts(const Scenario& scenario);
// For a child process: from now on, a failed assertion prints nothing and leaves no core file.
void silence_aborts();

}  // namespace breakwater::scenario
