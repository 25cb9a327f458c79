// Creates and prepares the cluster on which one case of the benchmark is measured, and slows down its links.
#pragma once

#include "bench/bench_case.hpp"
#include "lab/live/fault_commands.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

struct BenchClusterNeeds {
  std::uint32_t desks = 1;
  bool fault_injection = false;
  std::size_t groups_in_turn = 1;  // how many groups take turns; each is suspended while another runs
};
// Creates a cluster directory with the product's settings, except for what the case turns off. All clients may
// send the commands for the case's payload. Throws UserError.
ClusterDir make_bench_cluster(const bench::BenchCase& bench_case, const BenchClusterNeeds& needs,
                              const std::filesystem::path& dir);
// The case that describes an existing group, with the default load.
bench::BenchCase case_of_group(const ClusterConfig& config);
// Whether files in `dir` survive a reboot. False for an in-memory file system.
bool is_on_a_disk(const std::filesystem::path& dir);

// How long running replicas may take to confirm an injected fault.
inline constexpr std::chrono::seconds kInjectionTimeout{10};
// Returns the running replicas in cyclic order, from the one that leads now. Throws ExperimentFailed.
std::vector<ReplicaId> leader_first(const ClusterDir& cluster);
// Returns what send_link_faults() must tell each replica. `ids` has the replica for each index of `delays`. Links delay
// by whole milliseconds, so each delay is rounded up: no message is faster than the matrix allows. All links get the
// jitter and the loss of `common`.
std::map<ReplicaId, SetLinkFaults> region_links(const std::vector<ReplicaId>& ids, const bench::Delays& delays,
                                                LinkFault common = {});
// Gives the case's regions, or its round trip and loss, to the links of all running replicas. Throws ExperimentFailed.
void slow_down_links(const ClusterDir& cluster, const bench::BenchCase& bench_case);

}  // namespace breakwater
