#include "gateway/group_monitor.hpp"

#include "gateway/metrics.hpp"

namespace breakwater::gateway {

std::string GroupMonitor::metrics() {
  ClusterDir cluster = open_again(known_);
  GroupStatus group = ask_and_follow_group(cluster, timeout_, true);
  return metrics_text(check(cluster, std::move(group)));
}

void GroupMonitor::refresh() {
  const std::lock_guard lock(refresh_mutex_);
  if (std::chrono::steady_clock::now() < fresh_until_) return;
  ClusterDir cluster = open_again(known_);
  GroupStatus group = ask_group(cluster, std::chrono::seconds(2), true, std::chrono::milliseconds(100));
  if (group.later) cluster.config.move_to(*group.later);
  check(cluster, std::move(group));
  fresh_until_ = std::chrono::steady_clock::now() + std::chrono::seconds(1);
}

HealthCheck GroupMonitor::check(const ClusterDir& cluster, GroupStatus group) {
  const std::lock_guard lock(checker_mutex_);
  if (const auto slot = group.reached(cluster.config.quorums(), &StatusReport::executed).value) executed_ = slot;
  HealthCheck health_check = checker_.check(cluster, std::move(group), timeout_ / 2);
  // Remember a fork until its configuration ends, even while the replicas that showed it do not answer.
  if (diagnose(health_check).verdict == Diagnosis::Verdict::forked) forked_in_ = cluster.config.number;
  is_forked_ = forked_in_ == cluster.config.number;
  return health_check;
}

}  // namespace breakwater::gateway
