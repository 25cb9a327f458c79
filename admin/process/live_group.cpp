#include "admin/process/live_group.hpp"

#include <fmt/format.h>

#include <csignal>
#include <thread>

#include "admin/interrupts.hpp"
#include "admin/process/process.hpp"
#include "sdk/client/client_proxy.hpp"

namespace breakwater {

namespace {

constexpr auto kPollInterval = std::chrono::milliseconds(20);  // between two checks of a condition
constexpr auto kStepTimeout = std::chrono::seconds(30);        // for steps that a healthy group does at once

}  // namespace

ClusterDir make_cluster(const std::filesystem::path& dir, const InitArguments& init) {
  try {
    return {dir, init_cluster(dir, init)};
  } catch (const UserError&) {
    if (was_interrupted()) throw ExperimentFailed("interrupted");
    throw;
  }
}

void wait_for(const std::function<bool()>& condition, std::chrono::milliseconds timeout, const std::string& what) {
  const auto deadline = ClientProxy::Clock::now() + timeout;
  while (!condition()) {
    if (was_interrupted()) throw ExperimentFailed("interrupted");
    if (ClientProxy::Clock::now() >= deadline) throw ExperimentFailed(what + " did not come in time");
    std::this_thread::sleep_for(kPollInterval);
  }
}

// This constructor delegates, so that the destructor runs and stops the started replicas if the body throws.
LiveGroup::LiveGroup(const ClusterDir& cluster, const std::map<ReplicaId, std::string>& byzantine)
    : LiveGroup(cluster, Idle{}) {
  for (const auto& [id, replica] : cluster_.config.replicas)
    pids_[id] =
        spawn_replica(cluster_, id, byzantine.contains(id) ? byzantine.at(id) : "", Lifetime::killed_with_caller);
  const auto works = [&] {
    for (const ReplicaId id : cluster_.quorums().ids()) {
      if (!has_ended(pids_.at(id))) continue;
      pids_.erase(id);
      throw ExperimentFailed(fmt::format("replica {} ended: {}", id.value, last_log_line(cluster_, id)));
    }
    const GroupStatus now = ask_group(cluster_, std::chrono::milliseconds(300), false);
    return now.is_steady && now.reports.size() == pids_.size();
  };
  wait_for(works, kStepTimeout, "a working group in " + cluster_.dir.string());
}

void LiveGroup::kill(ReplicaId id) {
  const pid_t pid = pids_.at(id);
  ::kill(pid, SIGKILL);
  wait_for([&] { return has_ended(pid); }, kStepTimeout, "the end of a killed process");
  pids_.erase(id);
}

LiveGroup::~LiveGroup() {
  std::vector<pid_t> all;
  all.reserve(pids_.size());
  for (const auto& [id, pid] : pids_) all.push_back(pid);
  stop_processes(all, std::chrono::seconds(10));
}

}  // namespace breakwater
