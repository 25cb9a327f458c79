// The lessons of the lab's course (docs/lab.md). A lesson's file is its solution's scenario, with a table [lesson].
#pragma once

#include "lab/scenario/scenario.hpp"

namespace breakwater::scenario {

// Returns what a student begins with: the lesson's `book` steps, its first `given_rules` rules, and no liar.
Scenario start_of(Scenario lesson);

// Returns the control run: the same attack against the protocol that should survive it. That is the scenario's own
// protocol without its mutant, or else PBFT with enough replicas for the Byzantine ones. Returns nothing if the
// scenario has neither a mutant nor too many Byzantine replicas, or if PBFT cannot play its steps.
std::optional<Scenario> control_of(const Scenario& scenario);

}  // namespace breakwater::scenario
