// One case of the benchmark suite, measured on real processes.
#pragma once

#include "app/admin/process/live_group.hpp"
#include "bench/result.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

struct BenchTiming {
  std::uint32_t windows = 5;
  std::chrono::milliseconds window{1000};
  std::chrono::milliseconds warm_up{1000};
  std::optional<double> open_loop_per_s = {};  // commands; absent: closed loop
  std::chrono::milliseconds timeout{20'000};   // of each call
  std::chrono::steady_clock::time_point deadline = std::chrono::steady_clock::time_point::max();  // it fails after that
};

// Creates a new cluster directory in `dir`, starts the group, and measures it under load. Removes `dir` and its
// contents at the end. If the group does not answer, the measurement has `failure` set. Throws UserError, and
// ExperimentFailed when interrupted.
bench::Measurement measure_case(const bench::BenchCase& bench_case, const BenchTiming& timing,
                                const std::filesystem::path& dir);

// Whether files in `dir` survive a reboot. False for an in-memory file system.
bool is_on_a_disk(const std::filesystem::path& dir);

}  // namespace breakwater
