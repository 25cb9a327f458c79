#include "app/admin/process/stop.hpp"

#include <thread>

#include "app/admin/file_lock.hpp"
#include "app/admin/health/group_status.hpp"
#include "app/admin/process/process.hpp"
#include "app/node/os/process_table.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater {

StoppedReplicas stop_replicas(const ClusterDir& cluster, const std::set<ReplicaId>& only,
                              std::optional<std::chrono::milliseconds> timeout) {
  StoppedReplicas result;
  const auto stop_all = [&] {
    std::vector<pid_t> pids;
    for (const ReplicaId id : only.empty() ? cluster.data_dir_ids() : only) {
      const auto pid = running_replica(cluster.dir, id.value);
      if (!pid) continue;
      pids.push_back(*pid);
      result.stopped.insert(id);
    }
    result.killed += stop_processes(pids, timeout.value_or(std::chrono::seconds(10))).size();
  };
  stop_all();
  // A running `start` may start more replicas, until it gives up because the stopped ones are missing.
  FileLock start(cluster.dir / "start.lock");
  const auto deadline = std::chrono::steady_clock::now() + timeout.value_or(std::chrono::seconds(30));
  while (!start.take()) {
    if (std::chrono::steady_clock::now() >= deadline)
      throw UserError("a 'breakwater start' of this cluster is still running; end it first");
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    stop_all();
  }
  stop_all();
  for (const auto& [id, replica] : cluster.config.replicas) {
    if (!only.empty() && !only.contains(id)) continue;
    const ReplicaProcess process = process_of(cluster, replica);
    std::error_code ignored;  // a clean stop has removed the pid file already
    if (process == ReplicaProcess::gone) std::filesystem::remove(cluster.replica_dir(id) / "pid", ignored);
    if (process == ReplicaProcess::hidden) result.hidden.insert(id);
  }
  return result;
}

}  // namespace breakwater
