// Enumerates the ways in which messages can arrive while one member of a simulated group is replaced.
#pragma once

#include "lab/sim/cluster/cluster.hpp"

namespace breakwater::sim {

// Which messages arrive when a group of four with one Byzantine replica changes. Each set has a bit per replica id.
struct ReconfigurationSchedule {
  std::uint32_t byzantine_id = 0;
  std::uint32_t gets_commits = 0;         // who gets the last slot's commits; the others do not get the slot
  std::uint32_t gets_byzantine_vote = 0;  // who gets the Byzantine replica's vote to end the configuration
  std::uint32_t vote_delivered_from = 0;  // whose end vote and announcement reach the other correct members
  struct Crash {
    std::uint32_t replica;
    std::uint64_t skip;  // transactions, from when the last slot is proposed
  };
  std::optional<Crash> crash;
};

inline constexpr std::uint32_t kReconfigurationSchedules = 16'384;  // they count from 0
ReconfigurationSchedule reconfiguration_schedule(std::uint32_t number);

// Begins the change, and makes the network follow the schedule until the faults end.
void apply_reconfiguration_schedule(Cluster& world, const ReconfigurationSchedule& schedule);
std::string describe(const ReconfigurationSchedule& schedule);

}  // namespace breakwater::sim
