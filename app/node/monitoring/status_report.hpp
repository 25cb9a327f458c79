// What a replica answers to a status query.
#pragma once

#include <chrono>
#include <string>

#include "app/node/monitoring/metrics.hpp"
#include "app/node/os/clocks.hpp"
#include "app/node/host/process_host.hpp"
#include "net/codec/client.hpp"
#include "replica/replica.hpp"

namespace breakwater {

// The sources of a report's figures. They must outlive this struct.
struct ReportSources {
  ReplicaId self;
  Replica& replica;
  ProcessHost& host;
  std::chrono::steady_clock::time_point started;
  Clocks clocks;
  const Metrics& metrics;
  const ClusterConfig& cluster;
};

// Only the replica's role, its progress, its suspects and what it waits for. It is cheap.
StatusReport make_brief_report(const ReportSources& sources, EngineStatus status);

// The state digest costs a Merkle update, and is zero unless requested. Call this on the replica's thread.
StatusReport make_status_report(const ReportSources& sources, EngineStatus status, bool with_state_digest);

// Returns this process's resident memory, or 0 if the system does not report it.
std::uint64_t resident_bytes();

}  // namespace breakwater
