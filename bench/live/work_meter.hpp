// Measures the work that a running group does: the replicas' own counters, and the kernel's count of processor time.
#pragma once

#include "bench/live/status_sampler.hpp"
#include "bench/window.hpp"

namespace breakwater {

// One thread. Its functions throw ExperimentFailed when interrupted.
class WorkMeter {
 public:
  using Processes = std::map<ReplicaId, pid_t>;  // the replicas' process ids, if the benchmark started them

  // `cluster` must outlive it. Throws UserError.
  explicit WorkMeter(const ClusterDir& cluster);

  // Call these two while nothing is in flight. stop() returns the work since start(), without `bookings`.
  void start(Processes processes);
  bench::Work stop();
  bench::GroupHealth health() const;
  // The status reports from the latest start() or stop().
  const StatusSampler::Reports& reports() const { return sampler_.latest(); }

 private:
  struct Reading {
    StatusSampler::Reports reports;
    std::map<ReplicaId, double> replica_us;
    double clients_us = 0, machine_us = 0, idle_us = 0, stolen_us = 0;
  };
  Reading read();

  const ClusterDir& cluster_;
  StatusSampler sampler_;
  std::size_t reporting_;  // how many replicas answered the last time
  Processes processes_;
  Reading before_, after_;
};

}  // namespace breakwater
