// Measures a running group under a load, window by window.
#pragma once

#include "bench/live/load.hpp"
#include "bench/live/run_case.hpp"
#include "bench/live/status_sampler.hpp"

namespace breakwater {

LoadOptions load_options(const bench::BenchCase& bench_case, const BenchTiming& timing);

// `cluster` and `load` must outlive it. One thread at a time. Its functions throw like those of BenchLoad.
class GroupMeter {
 public:
  // `processes`: the replicas, if this process has started them.
  GroupMeter(const ClusterDir& cluster, BenchLoad& load, std::map<ReplicaId, pid_t> processes = {});

  // Applies the case's number of commands in flight, and adds windows to `measured`. The warm-up lasts at least until
  // that many have ended, and a window until one has and the replicas have reported on its start. Nothing is in flight
  // afterwards.
  void measure(bench::Measurement& measured, const BenchTiming& timing);

 private:
  void run_for(BenchLoad::Clock::duration time);
  void await_reports(std::size_t question);

  const ClusterDir& cluster_;
  BenchLoad& load_;
  const std::map<ReplicaId, pid_t> processes_;
  StatusSampler sampler_;
  std::size_t reporting_;  // how many replicas answered the last time
};

}  // namespace breakwater
