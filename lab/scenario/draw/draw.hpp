// Draws a scenario from a seed: its options, Byzantine replicas, faults and commands.
#pragma once

#include <array>

#include "lab/scenario/scenario.hpp"

namespace breakwater::scenario {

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
// - damage: like mixed, but any number of stores are damaged, and liars serve false parts. One mixed seed in eight does
//   this too.
// - disk: like mixed, but on the store that we ship, in files. Any bytes of any number of stores are damaged, the power
//   fails in any write, and liars serve false parts.
enum class Profile {
  mixed,
  calm,
  brutal,
  colluders,
  twins,
  changes,
  reconfig,
  retries,
  intermittent,
  hostile,
  damage,
  disk
};
inline constexpr std::array<std::string_view, 12> kProfileNames = {  // in the same order
    "mixed",    "calm",    "brutal",       "colluders", "twins",  "changes",
    "reconfig", "retries", "intermittent", "hostile",   "damage", "disk"};

// The sizes that seeds give a group of this engine, ascending. The first is the default.
std::vector<std::uint32_t> group_sizes(std::string_view engine);

struct DrawOptions {
  std::string engine{default_engine().name};
  std::uint32_t replicas = 4;  // 0: the seed picks one of group_sizes()
  std::uint32_t commands = 100;
  Profile profile = Profile::mixed;
  // If set, these liars replace those that the seed would pick. The engine must know their strategies.
  std::map<std::uint32_t, std::string> byzantine = {};
  sim::OwnService own_service = {};
  bool has_site_commands = false;  // if false, the seed decides whether the clients act as a booking website
};

// A seed gives the same scenario on every machine. At most f replicas lie or lose their store, unless the profile or
// the options ask for more.
Scenario draw_scenario(std::uint64_t seed, const DrawOptions& options);

// Returns a scenario without a load, which has these steps in the order of their times. Each must be a result of
// at_ms(). The group recovers at `faults_end_ms`, or after the last step.
Scenario timed_scenario(sim::ClusterOptions options, std::vector<Step> steps, std::uint64_t faults_end_ms);

}  // namespace breakwater::scenario
