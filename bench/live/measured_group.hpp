// One group of the benchmark with its clients. Groups take turns, and each turn yields one window of measurements.
#pragma once

#include <csignal>

#include "admin/files.hpp"
#include "bench/live/attack.hpp"
#include "bench/live/group_meter.hpp"

namespace breakwater {

// How long the steps of a measurement take. With slow calls a turn takes longer, because the load must first settle.
struct BenchTiming {
  std::chrono::milliseconds window{100};
  std::chrono::milliseconds first_warm_up{300}, warm_up{0};  // before a case's first window, and before each later one
  std::optional<std::uint32_t> rounds = {};                  // absent: as many as fit into `per_point`
  std::chrono::milliseconds per_point{33'000};               // for one point, including the start of its groups
  std::chrono::milliseconds timeline{16'000};                // the load before and after a fault
  std::chrono::milliseconds timeout{20'000};                 // of each call
};

// One thread. Its functions throw ExperimentFailed if the group does not answer or the user interrupts, and UserError.
class MeasuredGroup {
 public:
  // Starts a fresh group in `dir`, which it removes at the end. An idle group still takes processor time, so this one
  // is suspended between its turns. A replica does not count the ticks that it misses, so no timeout fires.
  MeasuredGroup(const bench::BenchCase& bench_case, const BenchTiming& timing, const std::filesystem::path& dir,
                std::size_t groups_in_turn);
  // Connects to a running group. The load books on voyages of its own, with the case's number of commands in a call.
  MeasuredGroup(const bench::BenchCase& bench_case, const BenchTiming& timing, ClusterDir running);

  // Runs the case's load, and adds a window to `measured`. Nothing is in flight afterwards.
  void take_turn(bench::Measurement& measured);
  // For a fresh group and a case with a fault. Call attack() before all turns, and stop_and_audit() after them.
  void attack(bench::Measurement& measured, const BenchProgress& progress);
  void stop_and_audit(bench::Measurement& measured, const BenchProgress& progress);
  // For a running group: closes the voyages, and heals the links if a turn has slowed them. Returns sentences that say
  // what stays in the group. It works after an interrupt too, and does not throw.
  std::string clean_up();
  // Suspends the replicas of a fresh group. A group that was running before the benchmark is left alone.
  void suspend() const { signal_replicas(SIGSTOP); }

 private:
  void resume() const { signal_replicas(SIGCONT); }
  void signal_replicas(int number) const;
  void warm_up(const bench::BenchCase& bench_case, std::chrono::milliseconds time);
  std::optional<std::string> flaw_of(const bench::Window& window, const bench::BenchCase& bench_case) const;

  const BenchTiming timing_;
  std::optional<TemporaryDirectory> directory_;
  const ClusterDir cluster_;
  std::optional<LiveGroup> replicas_;  // of a fresh group
  std::optional<BenchLoad> load_;
  GroupMeter meter_{cluster_};
  std::optional<ViewNumber> placed_in_;  // with regions: the view whose leader was put in the first region
};

}  // namespace breakwater
