// Searches for the moves with which f Byzantine replicas, and lying clients, keep the least throughput for correct
// clients (docs/testing.md, "The search for slowness").
#pragma once

#include <functional>
#include <vector>

#include "lab/sim/throughput.hpp"

namespace breakwater::sim {

struct SlowAttack {
  ClientAttack clients;
  std::uint64_t moves;  // the digits of adversary::SlowMoves
  double kept;          // the share of the rate of a group without an attack

  std::string strategy() const { return "slowest:moves=" + std::to_string(moves); }
};

// Returns the worst attack found for each ClientAttack, in that order. It changes one move at a time, and keeps each
// change that lowers the rate, until none does. So it may miss a worse attack. The result follows from `replicas`.
// Calls `on_trial` after each of some dozens of trials; measure_throughput() says what the caller guarantees.
std::vector<SlowAttack> search_slowness(std::uint32_t replicas, const std::function<void(const SlowAttack&)>& on_trial);

}  // namespace breakwater::sim
