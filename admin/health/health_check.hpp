// Examines a running group: collects what its replicas say, and may send it a harmless command.
#pragma once

#include "admin/health/finding.hpp"
#include "admin/health/group_status.hpp"

namespace breakwater {

// The outcome of the probe, a command that the group always refuses: it releases a lease that nobody can hold. It needs
// a slot and the disks like a booking. A read may skip both.
// With `not_tried`, the reports alone say whether the group works.
enum class ProbeResult { answered, unanswered, not_sent, key_refused, not_tried };

Bytes probe_command();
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
  std::map<ReplicaId, std::string> waits = {};    // what silent replicas of this machine wait for on their host
  std::map<ReplicaId, std::string> errors = {};   // why replicas of this machine have stopped
  std::set<ReplicaId> unresolved = {};            // silent replicas whose host name has no address here
  std::set<ReplicaId> hanging = {};               // silent replicas that do not read their port; only with a probe
  std::set<ReplicaId> marked = {};                // see marked_liars()
  std::vector<Finding> local_findings = {};       // about what else runs from this cluster directory
};

// The members whose data directories on this machine say that they were told to lie in `configuration`, or ran a
// mutant.
std::set<ReplicaId> marked_liars(const ClusterDir& cluster, const Configuration& configuration);

// Turns the replicas' reports into a check without a probe. If states differ, it also searches for proof of a fork. It
// keeps that proof, and spends at most a twentieth of its time on searches that find none. One thread.
class HealthChecker {
 public:
  // `cluster` is in the configuration that `group` is about. `timeout` limits the search. Throws UserError.
  HealthCheck check(const ClusterDir& cluster, GroupStatus group, std::chrono::milliseconds timeout);

 private:
  std::uint32_t configuration_ = 0;  // of the next two
  std::optional<ProvenConflict> conflict_;
  std::chrono::steady_clock::time_point next_search_;
};

// A check with a probe. Throws UserError.
HealthCheck run_health_check(const std::filesystem::path& dir, std::chrono::milliseconds timeout);

}  // namespace breakwater
