#include "gateway/health_probe.hpp"

#include <utility>

namespace breakwater::gateway {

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
