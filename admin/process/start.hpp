// Starts a cluster's local replicas, and waits until they work.
#pragma once

#include <set>

#include "admin/health/group_status.hpp"

namespace breakwater {

class StartedReplicas {
 public:
  // Starts the members in `only`, or else all local ones. "All" includes members that the last reconfiguration removed
  // and that still have their keys: they may be the only ones that hold its slot. The caller guarantees that `only` and
  // `byzantine` name local members. Throws UserError when no replica lives on this machine.
  StartedReplicas(const ClusterDir& cluster, const std::set<ReplicaId>& only,
                  const std::map<ReplicaId, std::string>& byzantine);
  // Call it repeatedly while the replicas start. If a replica that was found running exits, this starts it, once. It
  // stops a replica that keeps waiting for a host resource such as a port, so that the user is not kept waiting.
  void supervise_start(const GroupStatus& group);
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
  const ClusterDir& cluster_;
  std::set<ReplicaId> only_, local_, found_running_, failed_;
  std::map<ReplicaId, pid_t> pids_;
  std::map<ReplicaId, pid_t> leavers_;  // removed members; they exit by themselves, which is no failure
  std::map<ReplicaId, std::chrono::steady_clock::time_point> waits_since_;
  std::map<ReplicaId, std::string> given_up_;  // replicas that were stopped, and what each was waiting for
};

// Waits until each running replica takes part or has exited, and until there is a leader if the engine needs one. A
// replica needs a moment to learn that it must refuse to start. A new Raft group needs all its members until its first
// election. Returns the replicas that vote.
std::set<ReplicaId> wait_for_remaining_replicas(const ClusterDir& cluster, StartedReplicas& started,
                                                std::vector<std::string>& exit_messages);

// Waits until a quorum answers, or each replica of StartedReplicas::only(); returns false on timeout. Lists replicas
// that cannot start in `exit_messages`. If no quorum is left, it stops all that it started and throws UserError.
bool wait_for_answers(const ClusterDir& cluster, StartedReplicas& started, std::chrono::milliseconds timeout,
                      std::vector<std::string>& exit_messages);

// Estimates how long the local replicas need to start: each reads its whole store, perhaps all from one slow disk.
std::uint32_t seconds_to_read_stores(const ClusterDir& cluster);

}  // namespace breakwater
