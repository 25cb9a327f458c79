#include "admin/process/stop.hpp"

#include <fmt/format.h>
#include <unistd.h>
#include <thread>

#include "admin/files.hpp"
#include "admin/process/process.hpp"
#include "core/text/named_replicas.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater {

static void stop_running(const ClusterDir& cluster, const std::set<ReplicaId>& ids, std::chrono::milliseconds timeout,
                         StoppedReplicas& result) {
  std::vector<pid_t> pids;
  for (const ReplicaId id : ids) {
    if (::access(cluster.replica_dir(id).c_str(), R_OK) != 0 && errno == EACCES)
      throw UserError(cluster.replica_dir(id).string() + " is another user's; stop its replica as that user");
    // A process shows its pid a moment after it has taken the lock, and keeps the lock a moment after it has ended.
    std::optional<pid_t> pid = replica_pid(cluster, id);
    for (int tries = 25; tries > 0 && !pid && !result.hidden.contains(id) && is_running(cluster, id); --tries) {
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
      pid = replica_pid(cluster, id);
    }
    result.hidden.erase(id);
    if (pid) pids.push_back(*pid);
    if (pid || is_running(cluster, id)) (pid ? result.stopped : result.hidden).insert(id);
  }
  result.killed += stop_processes(pids, timeout).size();
}

void stop_replica(const ClusterDir& cluster, ReplicaId id) {
  StoppedReplicas result;
  stop_running(cluster, {id}, std::chrono::seconds(10), result);
  if (!result.hidden.empty()) throw UserError(describe_hidden(result.hidden));
}

std::string describe_hidden(const std::set<ReplicaId>& ids) {
  return fmt::format("{} cannot be signaled from here; stop {} in the container where {}", named_replicas(ids),
                     ids.size() == 1 ? "it" : "them", ids.size() == 1 ? "it runs" : "they run");
}

StoppedReplicas stop_replicas(const ClusterDir& cluster, const std::set<ReplicaId>& only,
                              std::optional<std::chrono::milliseconds> timeout) {
  StoppedReplicas result;
  const auto stop_all = [&] {
    stop_running(cluster, only.empty() ? cluster.data_dir_ids() : only, timeout.value_or(std::chrono::seconds(10)),
                 result);
  };
  stop_all();
  // A `start` command that still runs may start more replicas, so keep stopping them until it gives up.
  if (::access(cluster.dir.c_str(), W_OK) != 0) return result;  // no `start` can run in a read-only directory
  FileLock start(cluster.dir / "start.lock");
  const auto deadline = std::chrono::steady_clock::now() + timeout.value_or(std::chrono::seconds(30));
  while (!start.take()) {
    if (std::chrono::steady_clock::now() >= deadline)
      throw UserError("a 'breakwater start' of this cluster is still running; end it first");
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    stop_all();
  }
  stop_all();
  for (const ReplicaId id : only.empty() ? cluster.data_dir_ids() : only) {
    std::error_code ignored;  // a clean stop has removed the pid file already
    if (!is_running(cluster, id)) std::filesystem::remove(cluster.replica_dir(id) / "pid", ignored);
  }
  return result;
}

}  // namespace breakwater
