// Gathers the facts for a diagnosis: the replicas' status reports, the findings on this machine, and optionally the
// outcome of a test command.
#pragma once

#include <optional>
#include <string>

#include "admin/health/group_status.hpp"
#include "core/ids.hpp"

namespace breakwater {

// One problem that `doctor` has found, and how to fix it.
struct Finding {
  std::string cause;  // one word for scripts; docs/operate/trouble.md, "When something is wrong", lists them
  std::optional<ReplicaId> replica;
  std::string what;  // the problem; the dashboard shows it to any viewer, so put paths only in `fix`
  std::string fix;
};

// The outcome of the probe: a harmless command that releases a lease which nobody can hold. Unlike a read, it needs a
// slot and disk writes, as a booking does. With `not_tried`, only the reports say whether the group works.
enum class ProbeResult { answered, unanswered, not_sent, key_refused, not_tried };

Bytes probe_command();
// Throws UserError.
ProbeResult send_probe(const ClusterDir& cluster, std::chrono::milliseconds timeout);

struct HealthCheck {
  ClusterDir cluster;                   // in the latest configuration
  std::uint32_t configuration_on_file;  // the configuration number in cluster.toml before the check
  std::string client;
  ProbeResult probe;
  bool has_progressed = false;                    // a weak quorum executed more slots during the probe
  GroupStatus group;                              // collected after the probe, which may still be pending
  std::map<ReplicaId, ReplicaProcess> processes;  // of the replicas that did not answer
  std::set<ReplicaId> listening;                  // replicas without a report whose port is known to be open
  std::set<ReplicaId> laggards = {};              // replicas that lacked the probe's slot for over a second
  std::map<ReplicaId, std::string> waits = {};    // what local replicas without a report need from their host
  std::map<ReplicaId, std::string> errors = {};   // why replicas of this machine have stopped
  std::set<ReplicaId> unresolved = {};            // replicas without a report whose host name has no address here
  std::set<ReplicaId> hanging = {};               // replicas to which a connection opens, but gets no answer
  std::set<ReplicaId> marked = {};                // see marked_byzantine()
  std::vector<Finding> local_findings = {};       // about gateways and feeds in this cluster directory
};

// The members whose data directories here say that they were told to lie in `configuration`, or ran a mutant.
std::set<ReplicaId> marked_byzantine(const ClusterDir& cluster, const Configuration& configuration);

// Makes health checks from status reports, without a probe. If states differ, it searches for proof of a fork, and
// remembers the proof. Searches that find nothing take at most 5 % of the time. Use it from one thread.
class HealthChecker {
 public:
  // `cluster` is in the configuration that `group` is about. `timeout` limits the search. Throws UserError.
  HealthCheck check(const ClusterDir& cluster, GroupStatus group, std::chrono::milliseconds timeout);

 private:
  std::uint32_t configuration_ = 0;  // the configuration that the next two fields are about
  std::optional<ProvenConflict> conflict_;
  std::chrono::steady_clock::time_point next_search_;
};

// A check with a probe. Throws UserError.
HealthCheck run_health_check(const std::filesystem::path& dir, std::chrono::milliseconds timeout);

}  // namespace breakwater
