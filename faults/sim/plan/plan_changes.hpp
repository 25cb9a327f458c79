// Plans for worlds whose group changes.
#pragma once

#include "faults/sim/plan/plan.hpp"

namespace breakwater::sim {

// Adds spare hosts and changes to a plan, and faults that are aimed at the changes. All begin within `phase_ms`. The
// faults are not in order afterwards. The world itself keeps each configuration within its fault budget.
void plan_changes(Plan& plan, std::uint64_t phase_ms);

// Makes the plan one of Profile::reconfig. The caller guarantees four PBFT replicas.
void plan_reconfiguration(Plan& plan);
// Begins the change, and makes the network follow the schedule until the faults end.
void apply_reconfiguration_schedule(Cluster& world, const ReconfigurationSchedule& schedule);
std::string describe(const ReconfigurationSchedule& schedule);

}  // namespace breakwater::sim
