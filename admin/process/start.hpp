// Starts a cluster's local replicas, and waits until they work.
#pragma once

#include <set>

#include "admin/health/group_status.hpp"

namespace breakwater {

class StartedReplicas {
 public:
  // Starts the members in `only`, or else all local ones. All includes the members that left at the last
  // reconfiguration and still have their keys: they may be the only ones that hold its slot. The caller guarantees that
  // `only` and `byzantine` name local members. Throws UserError when no replica lives on this machine.
  StartedReplicas(const ClusterDir& cluster, const std::set<ReplicaId>& only,
                  const std::map<ReplicaId, std::string>& byzantine);
  // Call it while the replicas start. One that was already running may have been about to exit, and is then started,
  // but only once. One that keeps waiting for its host, as for a port, is stopped, because a person waits for it.
  void supervise_start(const GroupStatus& group);
  // The replicas that ended since the last call.
  std::vector<ReplicaId> reap_exited();
  bool has_failure() const { return !failed_.empty(); }  // a child was killed or ended with an error, and is not back
  // Takes over the replicas that another command, such as `group change`, has started.
  void adopt_restarted();
  void stop();
  std::string describe_exit(ReplicaId id) const;
  std::size_t count() const { return pids_.size() + leavers_.size(); }
  // What to do when the group does not come up.
  std::string advice() const;
  const std::set<ReplicaId>& only() const { return only_; }
  const std::set<ReplicaId>& found_running() const { return found_running_; }
  // True if this command started the replica or found it running.
  bool runs(ReplicaId id) const { return pids_.contains(id) || found_running_.contains(id); }

 private:
  const ClusterDir& cluster_;
  std::set<ReplicaId> only_, local_, found_running_, failed_;
  std::map<ReplicaId, pid_t> pids_;
  std::map<ReplicaId, pid_t> leavers_;  // they end by themselves, which is not a failure
  std::map<ReplicaId, std::chrono::steady_clock::time_point> waits_since_;
  std::map<ReplicaId, std::string> given_up_;  // what each was waiting for
};

// Waits until each running replica takes part or has exited, and until there is a leader if the engine needs one. A
// replica needs a moment to learn that it must refuse to start. A new Raft group needs all its members until its first
// election. Returns the replicas that vote.
std::set<ReplicaId> wait_for_remaining_replicas(const ClusterDir& cluster, StartedReplicas& started,
                                                std::vector<std::string>& exit_messages);

// Waits until a quorum answers, or each replica of StartedReplicas::only(); returns false on timeout. Lists the
// replicas that cannot start in `exit_messages`. If there are too many, it stops everything that it started and throws
// UserError.
bool wait_for_answers(const ClusterDir& cluster, StartedReplicas& started, std::chrono::milliseconds timeout,
                      std::vector<std::string>& exit_messages);

// A replica reads its whole store before it works. All do so at once, perhaps from one slow disk.
std::uint32_t seconds_to_read_stores(const ClusterDir& cluster);

}  // namespace breakwater
