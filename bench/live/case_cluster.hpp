// The harbor of a measurement.
#pragma once

#include "bench/bench_case.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

struct BenchHarborNeeds {
  std::uint32_t desks = 1;
  bool fault_injection = false;
  std::uint32_t attackers = 0;  // how many of the last desks attack; they have only an ordinary desk's rights
};
// Creates a harbor with the product's settings, except for what the rung turns off. All clients except the attackers
// may send the commands for the rung's payload. Throws UserError.
Harbor make_bench_harbor(const bench::Rung& rung, const BenchHarborNeeds& needs, const std::filesystem::path& dir);
// Gives the rung's round trip and loss to the links of all running replicas. Throws ExperimentFailed.
void slow_down_links(const Harbor& harbor, const bench::Rung& rung);

}  // namespace breakwater
