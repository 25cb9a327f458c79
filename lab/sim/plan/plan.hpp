// The plan of one simulated run: options, faults and commands. It is fixed first, so that it can be repeated and saved.
#pragma once

#include <array>
#include <string>
#include <variant>
#include <vector>

#include "lab/sim/cluster/cluster.hpp"

namespace breakwater::sim {

struct PlannedCommand {
  std::uint64_t at_ms;
  std::uint32_t client;
  booking::Command command;
  std::string text = {};  // sent instead, for a service other than the bookings
};

struct PlannedStrategy {
  std::uint64_t at_ms;
  std::uint32_t replica;
  std::string strategy;  // empty: the replica stops lying
};
using PlannedEvent = std::variant<FaultEvent, PlannedStrategy, PlannedCommand>;

struct Plan {
  ClusterOptions options;
  std::vector<FaultEvent> faults;        // in order of time
  std::vector<PlannedCommand> commands;  // in order of time
  std::vector<PlannedStrategy> strategies;
  std::uint64_t faults_end_ms = 0;  // then everything heals, and liveness is checked
  // More than f replicas are Byzantine. Only the truth of the evidence is then promised, so only that is checked.
  bool is_beyond_budget = false;
};

// All events by their times. At one time, faults come first.
std::multimap<std::uint64_t, PlannedEvent> timeline(const Plan& plan);

// - mixed: a swarm. Each seed picks its own faults and liars, from calm to brutal.
// - calm: no faults and no liars.
// - brutal: every kind of fault at once.
// - colluders: f+1 liars work together, more than a PBFT group tolerates. One mixed seed in sixteen does this too.
// - twins: one replica runs twice under one key (Twins, Bano et al. 2020). Seeds 1 to 16,384 enumerate all two-sided
//   partitions of four views, for each of four replicas. Later seeds are random.
// - changes: like mixed, but operators change the configuration and the clients. One mixed seed in eight does this too.
// - reconfig: one member of four is replaced. Seeds 1 to 16,384 enumerate all ReconfigurationSchedules. Later seeds
//   repeat them with other delays.
// - retries: like mixed, but callers repeat calls whose first attempt comes late. One mixed seed in five does this too.
// - intermittent: liars come and go, and may be more than f. Under PBFT, one mixed seed in sixteen does this too.
// - hostile: like mixed, but liars flood anybody with any frames, connections stall, and all clocks jump and return.
//   One mixed seed in 47 does this too, and one in three does it with few frames.
enum class Profile { mixed, calm, brutal, colluders, twins, changes, reconfig, retries, intermittent, hostile };
inline constexpr std::array<std::string_view, 10> kProfileNames = {  // in the same order
    "mixed", "calm", "brutal", "colluders", "twins", "changes", "reconfig", "retries", "intermittent", "hostile"};

// The sizes that plans give a group of this engine, ascending. The first is the default.
std::vector<std::uint32_t> group_sizes(std::string_view engine);

struct PlanOptions {
  std::string engine{default_engine().name};
  std::uint32_t replicas = 4;  // 0: the seed picks one of group_sizes()
  std::uint32_t commands = 100;
  Profile profile = Profile::mixed;
  // If set, these liars replace those that the seed would pick. The engine must know their strategies.
  std::map<std::uint32_t, std::string> byzantine;
  OwnService own_service = {};
};

// A seed gives the same plan on every machine. At most f replicas lie or lose their disk, unless is_beyond_budget.
Plan make_plan(std::uint64_t seed, const PlanOptions& options);

// --- the steps of make_plan() that replace or extend a plan's commands (lab/sim/plan/plan_commands.cpp)

inline constexpr std::uint64_t kSitesEvery = 3;  // in Profile::mixed, one seed in this many gets plan_site()

// Plans the wider range of commands that a booking website sends. The suites are few, so that waitlists form.
void plan_site(Plan& plan);
// Adds callers whose first attempt comes late. In some plans the group forgets idempotency keys soon, or keeps few.
void plan_late_attempts(Plan& plan, std::uint64_t phase_ms);
void plan_own_service(Plan& plan, const OwnService& service);

}  // namespace breakwater::sim
