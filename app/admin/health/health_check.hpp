// Examines a running group: sends it a harmless command, and collects what its replicas say.
#pragma once

#include "app/admin/health/group_status.hpp"

namespace breakwater {

// The outcome of the probe, a command that the group always refuses: it releases a lease that nobody can hold. It needs
// a slot and the disks like a booking. A read would not, under Raft.
enum class ProbeResult { answered, unanswered, not_sent, key_refused };

// Throws UserError.
ProbeResult send_probe(const ClusterDir& cluster, std::chrono::milliseconds timeout);

struct HealthCheck {
  ClusterDir cluster;                   // in the latest configuration
  std::uint32_t configuration_on_file;  // what cluster.toml said before
  std::string client;
  ProbeResult probe;
  bool has_progressed = false;                    // a weak quorum executed more slots during the probe
  GroupStatus group;                              // after the probe, which may still wait in the replicas
  std::map<ReplicaId, ReplicaProcess> processes;  // of those that did not answer
  std::set<ReplicaId> listening;                  // those of them whose port is known to be open
  std::set<ReplicaId> laggards = {};              // more than a second after the probe, they still lacked its slot
};

// Throws UserError.
HealthCheck run_health_check(const std::filesystem::path& dir, std::chrono::milliseconds timeout);

}  // namespace breakwater
