// The lessons of the lab's course (docs/lab.md). A lesson's file is the scenario of its solution, with a table
// [lesson].
#pragma once

#include "lab/scenario/scenario.hpp"

namespace breakwater::scenario {

// What a student begins with: the `book` steps and the given rules, and no liar. The scenario must have a lesson.
Scenario start_of(Scenario lesson);

// The same moves against the protocol that should survive them. That is the scenario's own without its mutant. If the
// scenario has no mutant but too many liars, it is PBFT with enough replicas for them. Returns nothing if the scenario
// has neither, or if PBFT cannot play its steps.
std::optional<Scenario> control_of(const Scenario& scenario);

}  // namespace breakwater::scenario
