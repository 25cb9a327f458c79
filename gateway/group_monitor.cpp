#include "gateway/group_monitor.hpp"

#include <utility>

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

HttpResponse ready_response(std::optional<std::uint64_t> slot) { return {200, "text/plain", "ready\n", {}, slot}; }

HealthProbe::HealthProbe(std::function<HttpResponse()> measure)
    : measure_(std::move(measure)), thread_([this](const std::stop_token& stop) { work(stop); }) {}

void HealthProbe::ask(HttpServer::Respond respond) {
  const std::lock_guard lock(mutex_);
  if (waiting_.size() >= kMaxWaiting) return respond(unavailable("overloaded", "too many callers wait; try again"));
  waiting_.push_back(std::move(respond));
  wakeup_.notify_one();
}

HttpResponse HealthProbe::measure() const {
  try {
    return measure_();
  } catch (const std::runtime_error& error) {  // callers must not see the error's paths
    log_to_stderr(error.what());
    return unavailable("cluster", "the gateway cannot use its cluster directory; its log says why");
  }
}

void HealthProbe::work(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (wakeup_.wait(lock, stop, [&] { return !waiting_.empty(); }) && !stop.stop_requested()) {
    const std::vector<HttpServer::Respond> served = std::exchange(waiting_, {});
    lock.unlock();
    const HttpResponse response = measure();
    for (const HttpServer::Respond& respond : served) respond(response);
    lock.lock();
    wakeup_.wait_for(lock, stop, kMinInterval, [] { return false; });
  }
  for (const HttpServer::Respond& respond : waiting_) respond(unavailable("stopping", "the gateway stops"));
}

}  // namespace breakwater::gateway
