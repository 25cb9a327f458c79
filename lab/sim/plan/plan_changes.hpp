// Adds reconfigurations, and faults around them, to the simulator's random plans.
#pragma once

#include "lab/sim/plan/plan.hpp"

namespace breakwater::sim {

// Adds spare hosts and changes to a plan, and faults that are aimed at the changes. All begin within `phase_ms`. The
// caller must sort the faults by time afterwards. The cluster itself keeps each configuration within f faults.
void plan_changes(Plan& plan, std::uint64_t phase_ms);

// Which messages arrive when a group of four with one Byzantine replica changes. Each set has a bit per replica id.
struct ReconfigurationSchedule {
  std::uint32_t byzantine_id = 0;
  std::uint32_t gets_commits = 0;         // who gets the last slot's commits; the others do not get the slot
  std::uint32_t gets_byzantine_vote = 0;  // who gets the Byzantine replica's vote to end the configuration
  std::uint32_t vote_delivered_from = 0;  // whose end vote and announcement reach the other correct members
  std::optional<FaultEvent> crash;        // applied when the last slot is proposed
};

// The numbers 0 to 16,383 give all schedules.
ReconfigurationSchedule reconfiguration_schedule(std::uint32_t number);

// Makes the plan one of Profile::reconfig. The caller guarantees four replicas, and MessageModel::proposed_batch.
void plan_reconfiguration(Plan& plan);
// Begins the change, and makes the network follow the schedule until the faults end.
void apply_reconfiguration_schedule(Cluster& world, const ReconfigurationSchedule& schedule);
std::string describe(const ReconfigurationSchedule& schedule);

}  // namespace breakwater::sim
