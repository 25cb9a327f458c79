// Runs a temporary cluster of replica processes for an experiment, such as a benchmark or a demo.
#pragma once

#include "admin/health/group_status.hpp"
#include "admin/init.hpp"

namespace breakwater {

// An experiment timed out while waiting for a condition, or the user interrupted it. The message is one line.
struct ExperimentFailed : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// Creates and opens a cluster directory for an experiment. Throws UserError, ExperimentFailed.
ClusterDir make_cluster(const std::filesystem::path& dir, const InitArguments& init);

// Owns the replica processes: none outlives this object, or the thread that made it. Use it from one thread.
class LiveGroup {
 public:
  // Starts a fresh cluster's replicas, and waits until all have joined and a quorum works. Throws as make_cluster().
  explicit LiveGroup(const ClusterDir& cluster, const std::map<ReplicaId, std::string>& byzantine = {});
  ~LiveGroup();
  LiveGroup(const LiveGroup&) = delete;
  LiveGroup& operator=(const LiveGroup&) = delete;

  const ClusterDir& cluster() const { return cluster_; }
  const std::map<ReplicaId, pid_t>& processes() const { return pids_; }

  // Sends SIGKILL to the replica, and returns when its process is gone.
  void kill(ReplicaId id);

 private:
  struct Idle {};
  LiveGroup(ClusterDir cluster, Idle) : cluster_(std::move(cluster)) {}

  ClusterDir cluster_;
  std::map<ReplicaId, pid_t> pids_;
};

// Polls `condition` until it holds. On timeout, throws ExperimentFailed with `what` in the message.
void wait_for(const std::function<bool()>& condition, std::chrono::milliseconds timeout, const std::string& what);

}  // namespace breakwater
