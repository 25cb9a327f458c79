// Draws small attacks at random. This code knows the messages of the protocols, but nothing of any mutant.
#pragma once

#include "lab/scenario/scenario.hpp"

namespace breakwater::scenario {

// Returns a few rules and steps around one slot and the first views. The network has a schedule for each view, as in
// Twins (Bano et al., OPODIS 2021), and single fields are mutated slightly, as in ByzzFuzz (Winter et al., OOPSLA
// 2023). At most one replica is Byzantine, none under Raft, and all other faults end, so the result expects a safe and
// live run. One seed gives the same attack on every machine. The engine's LabDescriptor must list its messages.
Scenario random_attack(std::string_view engine, std::uint64_t seed);

// Returns `attack`, a result of random_attack(), with other message delays, and often with a few rules more or fewer.
Scenario vary_attack(Scenario attack, std::uint64_t seed);

}  // namespace breakwater::scenario
