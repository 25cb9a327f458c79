// Polls the replicas and keeps the group's health verdict, for /metrics, /readyz and the dashboard.
#pragma once

#include <atomic>
#include <mutex>

#include "admin/health/health_check.hpp"

namespace breakwater::gateway {

// It sends no command. It reads cluster.toml for each poll, because the keys may have changed. Any thread; the polls
// block, and throw UserError.
class GroupMonitor {
 public:
  // `timeout` is for each step that waits for replicas.
  GroupMonitor(ClusterDir known, std::chrono::milliseconds timeout) : known_(std::move(known)), timeout_(timeout) {}

  // Polls the group, and returns the text for Prometheus.
  std::string metrics();
  // Polls the group, unless it has done so within the last second. It does not wait long for a minority.
  void refresh();
  // Judges reports that the caller has polled. That does not replace refresh(), as the caller's key may be revoked.
  HealthCheck check(const ClusterDir& cluster, GroupStatus group);
  // True if a poll has seen a fork in the latest configuration.
  bool is_forked() const { return is_forked_; }
  // The slot that a weak quorum had executed, at the last poll that a weak quorum answered.
  std::uint64_t executed() const { return executed_; }

 private:
  const ClusterDir known_;
  const std::chrono::milliseconds timeout_;
  std::atomic<bool> is_forked_ = false;
  std::atomic<std::uint64_t> executed_ = 0;
  std::mutex checker_mutex_;  // guards the next two fields
  HealthChecker checker_;
  std::optional<std::uint32_t> forked_in_;  // the number of the configuration that forked
  std::mutex refresh_mutex_;                // so that callers share one poll
  std::chrono::steady_clock::time_point fresh_until_;
};

}  // namespace breakwater::gateway
