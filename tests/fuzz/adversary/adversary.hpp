// Plays the network, the clocks, the hosts, the clients and the liars against the correct replicas of a World.
//
// A liar sends any well-formed message that it can sign or has seen, to any replica. It picks views and slots relative
// to those of its receiver, up to two rotations ahead. It may also repeat a move at every tick, or avoid a conviction
// until its next turn to lead. Raft gets the same moves without liars.
//
// After each move, no assertion has failed, the replicas agree, their memory is bounded, and no correct replica is
// convicted or quarantined, or has signed what would convict it. At the end, the faults stop, and the liars go on. All
// correct replicas must then execute more slots than a log window has. Some runs have more than f liars, and check
// neither agreement, quarantine nor progress.
#pragma once

#include "tests/fuzz/adversary/byzantine_replicas.hpp"

namespace breakwater::fuzz {

// An input is a list of words. The first chooses the group and the mix of moves, and each other one seeds one move. So
// a fuzzer that changes, repeats or removes a word does the same to one move.
inline constexpr std::size_t kWordBytes = 4;
inline constexpr std::size_t kMaxMoves = 128;

// Returns the dice of the first word.
Dice dice_of_setup(ByteView input);

// Makes the moves, and checks the world after each. Then the faults end, the liars fall silent, and the group must
// decide again. `byzantine` is null if there are none. A broken property aborts the process.
void play(World& world, ByzantineReplicas* byzantine, Dice& setup, ByteView input);

}  // namespace breakwater::fuzz
