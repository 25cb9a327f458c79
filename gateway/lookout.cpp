#include "gateway/lookout.hpp"

#include <iostream>
#include <utility>

#include "gateway/metrics.hpp"
#include "harbor/checkup.hpp"
#include "replication/printable.hpp"

namespace breakwater::gateway {

namespace {

HttpResponse unavailable(const std::string& reason, const std::string& detail) {
  HttpResponse response = problem(503, reason, detail);
  response.headers["Retry-After"] = "1";
  return response;
}

void tell_all(std::vector<HttpServer::Respond>& waiting, const HttpResponse& response) {
  for (const HttpServer::Respond& respond : std::exchange(waiting, {})) respond(response);
}

}  // namespace

Lookout::Lookout(std::filesystem::path harbor, std::chrono::milliseconds patience)
    : harbor_(std::move(harbor)), patience_(patience), thread_([this] { work(); }) {}

Lookout::~Lookout() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  has_news_.notify_one();
  thread_.join();
  for (Waiting* waiting : {&for_metrics_, &for_readiness_})
    tell_all(*waiting, unavailable("stopping", "the gateway stops"));
}

void Lookout::add(Waiting& waiting, HttpServer::Respond respond) {
  const std::lock_guard lock(mutex_);
  waiting.push_back(std::move(respond));
  has_news_.notify_one();
}

void Lookout::work() {
  for (std::unique_lock lock(mutex_);;) {
    has_news_.wait(lock, [&] { return is_stopping_ || !for_metrics_.empty() || !for_readiness_.empty(); });
    if (is_stopping_) return;
    Waiting for_metrics = std::exchange(for_metrics_, {}), for_readiness = std::exchange(for_readiness_, {});
    lock.unlock();
    try {
      answer(for_metrics, for_readiness);
    } catch (const std::runtime_error& error) {  // UserError, or a file; callers must not learn the paths
      std::cerr << "breakwater: " + printable(error.what()) + "\n";
      for (Waiting* waiting : {&for_metrics, &for_readiness})
        tell_all(*waiting, unavailable("harbor", "the gateway cannot use its harbor; its log says why"));
    }
    lock.lock();
    has_news_.wait_for(lock, kRest, [&] { return is_stopping_; });
  }
}

// It reads cluster.toml each time, because the keys may have changed. A trial does not wait for silent replicas, so it
// goes first.
void Lookout::answer(Waiting& for_metrics, Waiting& for_readiness) const {
  Harbor harbor = open_harbor(harbor_);
  if (!for_readiness.empty()) {
    tell_all(for_readiness,
             try_a_command(harbor, patience_) == Trial::answered
                 ? HttpResponse{200, "text/plain", "ready\n"}
                 : unavailable("no_quorum", "a command was not answered in time; run 'breakwater doctor'"));
  }
  if (for_metrics.empty()) return;
  const GroupStatus group = ask_group(harbor, patience_, false);
  if (group.later) harbor.config.move_to(*group.later);
  tell_all(for_metrics, {200, "text/plain; version=0.0.4; charset=utf-8", metrics_text(harbor.config, group)});
}

}  // namespace breakwater::gateway
