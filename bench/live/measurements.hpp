// The runs of `bench`: the comparison of the engines, a list of cases, a running group, or regions.
//
// Each tells `progress` of its steps. It stops on an interrupt or a failure, and keeps the results so far. Each throws
// UserError.
#pragma once

#include <functional>

#include "app/admin/temporary_directory.hpp"
#include "bench/live/run_case.hpp"

namespace breakwater {

using BenchProgress = std::function<void(const std::string&)>;

// Measures Raft against PBFT, in `timing.windows` rounds of fresh groups. Windows under less than full load are
// shorter than `timing.window`. It begins no round that would probably end after the deadline.
bench::Result measure_headline(const BenchTiming& timing, const BenchProgress& progress);

// Measures each case on a fresh group.
bench::Result measure_cases(const std::vector<bench::BenchCase>& cases, const BenchTiming& timing,
                            const BenchProgress& progress);

// The case that describes an existing group, with the default load.
bench::BenchCase case_of_group(const ClusterConfig& config);
// Measures the running group of `cluster` with each number of commands in flight, in turns. It books on voyages of its
// own, and closes them at the end.
bench::Result measure_running_group(ClusterDir cluster, const std::vector<std::uint32_t>& outstanding,
                                    std::uint32_t bundle, const BenchTiming& timing, const BenchProgress& progress);

struct PlacedGroup {
  bench::BenchCase bench_case;
  bench::Placement placement;  // a region for each of its replicas
};

// Starts a fresh group for each entry, and measures it with the leader in each of its regions. The leader stays; the
// regions rotate among the replicas. With `running`, the one entry describes that group. It needs fault injection, and
// its links are healed at the end.
bench::Result measure_regions(const bench::RegionMatrix& matrix, const std::vector<PlacedGroup>& groups,
                              const std::optional<ClusterDir>& running, const BenchTiming& timing,
                              const BenchProgress& progress);

// What each run begins with: a directory for its clusters, and the calibration of this machine.
class BenchSite {
 public:
  // `group_sizes`: the numbers of replicas that will write side by side.
  BenchSite(std::vector<std::uint32_t> group_sizes, const BenchProgress& progress);

  const std::filesystem::path& dir() const { return directory_.path(); }
  bench::Calibration calibrate() const;
  // Returns a result with provenance and calibration.
  bench::Result new_result() const;

 private:
  const std::vector<std::uint32_t> group_sizes_;
  const BenchProgress& progress_;
  const TemporaryDirectory directory_;
};

}  // namespace breakwater
