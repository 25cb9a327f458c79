// Polls the replicas and keeps the group's health verdict, for /metrics, /readyz and the dashboard. HealthProbe runs a
// poll on a thread of its own, so that the HTTP server never waits for a replica.
#pragma once

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <vector>

#include "admin/health/health_check.hpp"
#include "gateway/http/server.hpp"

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

// The answer of /readyz when all is well.
HttpResponse ready_response(std::optional<std::uint64_t> slot = {});

// Each caller gets the result of a check that began after it asked. All waiting callers share one check, and there is a
// pause between two checks, so many callers load the group no more than a few do. Any thread may ask.
class HealthProbe {
 public:
  static constexpr std::chrono::milliseconds kMinInterval{100};
  static constexpr std::size_t kMaxWaiting = 2 * Capacity::kMaxKeptAlive;  // some waiters' callers have hung up

  explicit HealthProbe(std::function<HttpResponse()> measure);

  void ask(HttpServer::Respond respond);

 private:
  void work(const std::stop_token& stop);
  HttpResponse measure() const;

  const std::function<HttpResponse()> measure_;
  std::mutex mutex_;  // for `waiting_`
  std::vector<HttpServer::Respond> waiting_;
  std::condition_variable_any wakeup_;
  std::jthread thread_;  // when it ends, waiting callers are told that the gateway stops
};

}  // namespace breakwater::gateway
