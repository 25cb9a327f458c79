// Searches for an attack that the protocol survives, but a mutant of it does not.
#pragma once

#include "lab/scenario/play.hpp"

namespace breakwater::scenario {

// The harm that an attack does, from the mildest to the worst.
enum class Harm : std::uint8_t { none, not_live, property_violated, sold_twice };
Harm harm_of(const Verdict& verdict);

struct Search {
  Scenario attack;  // the most harmful one, if any did harm; it names the mutant
  Harm harm = Harm::none;
  std::uint64_t candidates = 0;  // how many were played
  std::uint64_t aborted = 0;     // how many of them failed an assertion or hung; these do not count as attacks
};

// Plays attacks of random_attack() on all processors. The mutant's name only goes to the simulator, and has no
// influence on what is drawn. An attack counts if it does harm, and is as expected without the mutant. If a candidate
// harms the protocol itself, the search returns it at once, without a mutant: that is a real bug.
//
// The search ends when a suite is sold twice, a fixed number of candidates after a lesser harm, or when `goes_on`
// returns false. Only in the last case does the result depend on the machine. The caller must have no other thread.
// The error says which limit of the machine to raise.
std::expected<Search, std::string> search(std::string_view engine, const std::string& mutant, std::uint64_t seed,
                                          const std::function<bool(const Search&)>& goes_on);

// Returns a few rules and steps around one slot and the first views. The network has a schedule for each view, as in
// Twins (Bano et al., OPODIS 2021), and single fields are mutated slightly, as in ByzzFuzz (Winter et al., OOPSLA
// 2023). At most one replica is Byzantine, none under Raft, and all other faults end, so the result expects a safe and
// live run. One seed gives the same attack on every machine. The engine's LabDescriptor must list its messages.
Scenario random_attack(std::string_view engine, std::uint64_t seed);

// Returns `attack`, a result of random_attack(), with other message delays, and often with a few rules more or fewer.
Scenario vary_attack(Scenario attack, std::uint64_t seed);

}  // namespace breakwater::scenario
