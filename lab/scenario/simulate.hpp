// Plays a scenario in the simulator.
#pragma once

#include "lab/scenario/play.hpp"
#include "lab/sim/run.hpp"

namespace breakwater::scenario {

struct Simulation {
  Verdict verdict;
  sim::RunResult outcome;  // its trace hash leaves out the last command, which only tests liveness
};

// One scenario gives the same run on every machine. `prepare` is called before time begins, so that it can attach a
// trace; the cluster lives until this function returns. The caller guarantees that parse() accepts the scenario.
//
// The simulator's oracles watch the run, and it ends at their first violation. With too many Byzantine replicas, or a
// mutant that removes a protocol rule, they would raise false alarms. The run is then judged at its end: by the audit,
// by what correct replicas have decided, and by whether the logs hold the clients' answers. If a Recover step follows
// the last fault, and no protocol rule is removed, the group must also pass sim::Run::check_recovery().
//
// The scenario's mutant becomes that of the process. Under a mutant that is a plain bug, the run goes on after a
// violation until the rules end or a few views have passed, to show the harm. `always_checks_properties` prevents that.
Simulation simulate(const Scenario& scenario, const std::function<void(sim::Cluster&)>& prepare = {},
                    const std::function<void(const std::string&)>& progress = {});

// A cheap guess at the verdict of simulate(). The rules and the wait for answers last at most `ms` each, and nothing is
// audited. So it can miss a violation, and can take a slow group for one that is not live.
Verdict preview(const Scenario& scenario, std::uint64_t ms);

// Whether more than f of the first members are Byzantine, or any under Raft. Hosts that join later stay within f.
bool exceeds_fault_bound(const sim::ClusterOptions& options);

// Turns a plan into a scenario that simulate() runs exactly as sim::run() runs the plan, with the same checks.
Scenario scenario_of(const sim::Plan& plan);

// What the simulator's options add to the rules and steps, as lines of text. The first line is about the network.
std::vector<std::string> describe_options(const Scenario& scenario);
// The whole scenario as lines of text. Many `book` steps become one line.
std::vector<std::string> summary(const Scenario& scenario);

}  // namespace breakwater::scenario
