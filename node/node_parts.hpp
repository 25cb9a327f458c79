// The references that a Node and its services share: the store, the host, the reconfigurator, the log and the clocks.
#pragma once

#include "node/host/process_host.hpp"
#include "node/monitoring/health.hpp"
#include "node/monitoring/metrics.hpp"

namespace breakwater {

// All parts must outlive the node.
struct NodeParts {
  ReplicaId self;
  const ClusterConfig& cluster;  // as it was when the process started
  std::filesystem::path cluster_file;
  Store& store;
  ProcessHost& host;
  Reconfigurator& reconfigurator;
  Clocks clocks;
  std::function<std::optional<int>()> stop_signal;  // called once in each round
  spdlog::logger& log;
  Metrics& metrics;
  const StateMachine& machine;
  std::uint64_t process = 0;         // a random number that tells this process from any other with the same key
  HealthListener* health = nullptr;  // null if the process is not only a replica; the node then tells systemd nothing
  std::chrono::steady_clock::time_point started = clocks.steady();

  std::filesystem::path data_dir() const { return cluster_file.parent_path() / fmt::format("replica-{}", self.value); }
};

}  // namespace breakwater
