// Plays a scenario in the simulator.
#pragma once

#include "lab/scenario/play.hpp"
#include "lab/sim/run.hpp"

namespace breakwater::scenario {

struct Simulation {
  Verdict verdict;
  sim::RunResult outcome;  // its trace hash leaves out the last command, which only tests liveness
};

// How the simulator judges a run. If a Recover step follows the last fault, the group must also pass
// sim::Run::check_recovery(), unless it lacks a rule.
enum class Judging : std::uint8_t {
  by_oracles,        // the run ends at their first violation
  past_a_violation,  // under a mutant that is a plain bug, it goes on for a few views, to show the harm
  // In these two, the oracles would raise false alarms. So the run is judged at its end: by the audit, by what correct
  // replicas have decided, and by whether the logs hold the clients' answers.
  beyond_fault_bound,  // too many replicas are Byzantine
  without_a_rule,      // the mutant removes a rule of the protocol
};
// With `always_checks_properties`, it is by_oracles.
Judging judging_of(const Scenario& scenario);

// One scenario gives the same run on every machine. `prepare` is called before time begins, so that it can attach a
// trace; the cluster lives until this function returns. The caller guarantees that parse() accepts the scenario. Its
// mutant becomes that of the process.
Simulation simulate(const Scenario& scenario, const std::function<void(sim::Cluster&)>& prepare = {},
                    const std::function<void(const std::string&)>& progress = {});

// The same run, but it returns only what the simulator's own checks find, which is faster. It is for a result of
// timed_scenario(), such as that of a seed. The mutant of the process stays.
sim::RunResult run_under_oracles(const Scenario& scenario, const std::function<void(sim::Cluster&)>& prepare = {});

// A cheap guess at the verdict of simulate(). The rules and the wait for answers last at most `ms` each, and nothing is
// audited. So it can miss a violation, and can take a slow group for one that is not live.
Verdict preview(const Scenario& scenario, std::uint64_t ms);

// Whether more than f of the first members are Byzantine, or any under Raft. Hosts that join later stay within f.
bool exceeds_fault_bound(const Scenario& scenario);

// What the simulator's options add to the rules and steps, as lines of text. The first line is about the network.
std::vector<std::string> describe_options(const Scenario& scenario);
// The whole scenario as lines of text. Many `book` steps become one line.
std::vector<std::string> summary(const Scenario& scenario);

}  // namespace breakwater::scenario
