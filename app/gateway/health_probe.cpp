#include "app/gateway/health_probe.hpp"

#include <fmt/format.h>

#include <iostream>
#include <utility>

#include "app/admin/health/health_check.hpp"
#include "core/text/printable.hpp"

namespace breakwater::gateway {

HttpResponse measure_readiness(const ClusterDir& known, std::chrono::milliseconds timeout) {
  if (send_probe(open_again(known), timeout) == ProbeResult::answered) return ready_response();
  return unavailable("no_quorum", "a command was not answered in time; run 'breakwater doctor'");
}

HttpResponse ready_response(std::optional<std::uint64_t> slot) { return {200, "text/plain", "ready\n", {}, slot}; }

HealthProbe::HealthProbe(std::function<HttpResponse()> measure)
    : measure_(std::move(measure)), thread_([this] { work(); }) {}

HealthProbe::~HealthProbe() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  wakeup_.notify_one();
  thread_.join();
  for (const HttpServer::Respond& respond : waiting_) respond(unavailable("stopping", "the gateway stops"));
}

void HealthProbe::ask(HttpServer::Respond respond) {
  const std::lock_guard lock(mutex_);
  if (waiting_.size() >= kMaxWaiting) return respond(unavailable("overloaded", "too many callers wait; try again"));
  waiting_.push_back(std::move(respond));
  wakeup_.notify_one();
}

HttpResponse HealthProbe::measure() const {
  try {
    return measure_();
  } catch (const std::runtime_error& error) {  // UserError, or a file; callers must not learn the paths
    std::cerr << fmt::format("breakwater: {}\n", printable(error.what()));
    return unavailable("cluster", "the gateway cannot use its cluster directory; its log says why");
  }
}

void HealthProbe::work() {
  for (std::unique_lock lock(mutex_);;) {
    wakeup_.wait(lock, [&] { return is_stopping_ || !waiting_.empty(); });
    if (is_stopping_) return;
    const std::vector<HttpServer::Respond> served = std::exchange(waiting_, {});
    lock.unlock();
    const HttpResponse response = measure();
    for (const HttpServer::Respond& respond : served) respond(response);
    lock.lock();
    wakeup_.wait_for(lock, kMinInterval, [&] { return is_stopping_; });
  }
}

}  // namespace breakwater::gateway
