// Starts a cluster's local replicas, and waits until they work.
#pragma once

#include <set>

#include "admin/health/group_status.hpp"

namespace breakwater {

// For a cluster that is being made: throws UserError if another process has a port of a local member.
void expect_free_ports_for_new_cluster(const ClusterConfig& config);

class StartedReplicas {
 public:
  // Starts the members in `only`, or else all local ones. "All" includes members that the last reconfiguration removed
  // and that still have their keys: they may be the only ones that hold its slot. The caller guarantees that `only` and
  // `byzantine` name local members. Throws UserError, and starts nothing, if no replica lives on this machine or
  // another process has the port of one.
  StartedReplicas(const ClusterDir& cluster, const std::set<ReplicaId>& only,
                  const std::map<ReplicaId, std::string>& byzantine);
  // Call it repeatedly while the replicas start. If a replica that was found running exits, this starts it, once. It
  // stops a replica that keeps waiting for a host resource, so that the user is not kept waiting. If another process
  // has taken a port, it stops all that it started and throws UserError.
  void supervise_start(const GroupStatus& group);
  // Whether a report in `group` may come from another process than the one that runs from this directory. A copy of the
  // directory has the same keys and addresses, so only the identity of the process tells them apart.
  bool may_have_stranger(const GroupStatus& group) const;
  // The started replicas that still run, but have not yet said on their health sockets that they are up.
  std::set<ReplicaId> still_starting() const;
  // The replicas that ended since the last call.
  std::vector<ReplicaId> reap_exited();
  bool has_failure() const { return !failed_.empty(); }  // a child was killed or failed, and has not been restarted
  // Takes over the replicas that another command, such as `group change`, has started.
  void adopt_restarted();
  void stop();
  std::string describe_exit(ReplicaId id) const;
  std::size_t count() const { return pids_.size() + leavers_.size(); }
  // Returns advice for the operator, for when the group does not come up.
  std::string advice() const;
  const std::set<ReplicaId>& only() const { return only_; }
  const std::set<ReplicaId>& found_running() const { return found_running_; }
  // True if this command started the replica or found it running.
  bool runs(ReplicaId id) const { return pids_.contains(id) || found_running_.contains(id); }

 private:
  bool is_own(const StatusReport& report) const;
  std::map<ReplicaId, StatusReport> ask_health_of_unknown(const GroupStatus& group) const;
  void give_up(ReplicaId id, const std::string& problem, bool has_stranger);

  const ClusterDir& cluster_;
  std::set<ReplicaId> only_, local_, found_running_, failed_;
  std::map<ReplicaId, pid_t> pids_;
  std::map<ReplicaId, pid_t> leavers_;             // removed members; they exit by themselves, which is no failure
  std::map<ReplicaId, std::uint64_t> identities_;  // of the processes, as their health sockets gave them
  std::map<ReplicaId, std::chrono::steady_clock::time_point> waits_since_;
  std::map<ReplicaId, std::string> given_up_;  // replicas that were stopped, and what each was waiting for
};

// Waits until each running replica takes part or has exited, and until there is a leader if the engine needs one. A
// replica needs a moment to learn that it must refuse to start. A new Raft group needs all its members until its first
// election. Returns the replicas that vote.
std::set<ReplicaId> wait_for_remaining_replicas(const ClusterDir& cluster, StartedReplicas& started,
                                                std::vector<std::string>& exit_messages);

// Waits until each started replica is up or has exited, and a quorum answers, or each replica of
// StartedReplicas::only(). Returns false on timeout. Lists replicas that cannot start in `exit_messages`. If no quorum
// is left, or another process has a port, it stops all that it started and throws UserError.
bool wait_for_answers(const ClusterDir& cluster, StartedReplicas& started, std::chrono::milliseconds timeout,
                      std::vector<std::string>& exit_messages);

// Estimates how long the local replicas need to start: each reads its whole store, perhaps all from one slow disk.
std::uint32_t seconds_to_read_stores(const ClusterDir& cluster);

}  // namespace breakwater
