// Measures the work that a running group does: the replicas' own counters, and the kernel's count of processor time.
#pragma once

#include "bench/window.hpp"
#include "sdk/client/cluster_client.hpp"

namespace breakwater {

// Collects status reports from the replicas of a measured group while the load runs.
// None of its functions blocks. Use it from one thread.
class StatusSampler {
 public:
  using Reports = std::map<ReplicaId, StatusReport>;

  // Connects as the first client whose key is on this machine. Throws UserError.
  explicit StatusSampler(const ClusterDir& cluster);

  // Asks all replicas again, and forgets their earlier reports.
  void ask();
  // Reads the reports that have arrived. Each counts as an answer to the latest question.
  void receive();
  const Reports& latest() const { return latest_; }

 private:
  std::vector<ReplicaId> replicas_;
  ClusterClient client_;
  Reports latest_;
};

// One thread. Its functions throw ExperimentFailed when interrupted.
class GroupMeter {
 public:
  using Processes = std::map<ReplicaId, pid_t>;  // the replicas' process ids, if the benchmark started them

  // `cluster` must outlive it. Throws UserError.
  explicit GroupMeter(const ClusterDir& cluster);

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
