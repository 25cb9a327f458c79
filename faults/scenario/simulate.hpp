// Plays a scenario in the simulator.
#pragma once

#include "faults/scenario/play.hpp"
#include "faults/sim/run.hpp"

namespace breakwater::scenario {

struct Simulation {
  Verdict verdict;
  sim::Outcome outcome;  // its trace hash covers everything before the last command, which tests liveness
};

// One scenario gives the same run on every machine. `prepare` is called before time begins, so that it can attach a
// trace; the cluster lives until this function returns. The caller guarantees that parse() accepts the scenario.
//
// With at most f Byzantine replicas, the simulator's oracles watch the run, and it ends at their first violation. With
// more, or with any under Raft, it goes on, and only the audit decides what is safe. If the last fault is followed by
// Recover, the group must also do all that sim::run() asks of a healed group.
Simulation simulate(const Scenario& scenario, const std::function<void(sim::Cluster&)>& prepare = {},
                    const std::function<void(const std::string&)>& progress = {});

// The scenario that simulate() runs exactly as sim::run() runs the plan. It expects what sim::run() checks. If the plan
// has too many liars without is_beyond_budget, the two runs end at different times.
Scenario scenario_of(const sim::Plan& plan);

// What the simulator's options add to the rules and steps, as lines of text. The first line is about the network.
std::vector<std::string> describe_world(const Scenario& scenario);
// The whole scenario as lines of text. Many `book` steps become one line.
std::vector<std::string> summary(const Scenario& scenario);

}  // namespace breakwater::scenario
