// A cluster of real processes that a command creates, breaks and inspects.
#pragma once

#include "admin/health/group_status.hpp"
#include "admin/init.hpp"

namespace breakwater {

// An experiment timed out while waiting for a condition, or the user interrupted it. The message is one line.
struct ExperimentFailed : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// The cluster of an experiment. Throws UserError, ExperimentFailed.
ClusterDir make_cluster(const std::filesystem::path& dir, const InitArguments& init);

// Owns the processes: none outlives it, or the thread that made it. One thread.
class LiveGroup {
 public:
  // Starts all replicas of a fresh cluster, and waits until each has joined and a quorum works. Throws UserError,
  // ExperimentFailed.
  explicit LiveGroup(const ClusterDir& cluster, const std::map<ReplicaId, std::string>& byzantine = {});
  ~LiveGroup();
  LiveGroup(const LiveGroup&) = delete;
  LiveGroup& operator=(const LiveGroup&) = delete;

  const ClusterDir& cluster() const { return cluster_; }
  const std::map<ReplicaId, pid_t>& processes() const { return pids_; }

  // kill -9; returns when the process is gone.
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
