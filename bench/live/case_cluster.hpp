// The cluster of a measurement.
#pragma once

#include "bench/bench_case.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

struct BenchClusterNeeds {
  std::uint32_t desks = 1;
  bool fault_injection = false;
};
// Creates a cluster directory with the product's settings, except for what the case turns off. All clients may
// send the commands for the case's payload. Throws UserError.
ClusterDir make_bench_cluster(const bench::BenchCase& bench_case, const BenchClusterNeeds& needs,
                              const std::filesystem::path& dir);
// Gives the case's round trip and loss to the links of all running replicas. Throws ExperimentFailed.
void slow_down_links(const ClusterDir& cluster, const bench::BenchCase& bench_case);

}  // namespace breakwater
