// The normal case in one process, without faults, sockets or real signatures. Every run is the same.
#pragma once

#include <cstdint>

#include "faults/sim/cluster/options.hpp"

namespace breakwater::bench {

struct NormalCase {
  sim::Engines engine = sim::Engines::pbft;
  std::uint32_t replicas = 4;
  std::uint32_t commands = 1000;  // suites reserved, after the voyage is opened
  std::uint32_t outstanding = 16;
};
// Runs the case to its end. Aborts the program unless every command is answered and accepted.
void run(const NormalCase& normal);

}  // namespace breakwater::bench
