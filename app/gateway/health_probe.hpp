// Asks the group on a thread of its own, so that the server never waits for a replica.
#pragma once

#include <condition_variable>
#include <mutex>
#include <thread>
#include <vector>

#include "app/gateway/http/server.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater::gateway {

// 200 only if the group has just ordered a command. It reads cluster.toml each time, because the keys may have changed.
// Throws UserError.
HttpResponse measure_readiness(const ClusterDir& known, std::chrono::milliseconds timeout);

// The answer of /readyz when all is well.
HttpResponse ready_response(std::optional<std::uint64_t> slot = {});

// Each answer is measured after its question came. All who wait share one measurement, and the health probe rests
// between two of them. So no number of callers loads the group more than a few do. Any thread may ask.
class HealthProbe {
 public:
  static constexpr std::chrono::milliseconds kMinInterval{100};
  static constexpr std::size_t kMaxWaiting = 2 * HttpServer::kMaxConnections;  // some have lost their connection

  explicit HealthProbe(std::function<HttpResponse()> measure);
  ~HealthProbe();  // those that still wait are told that it stops

  void ask(HttpServer::Respond respond);

 private:
  void work();
  HttpResponse measure() const;

  const std::function<HttpResponse()> measure_;
  std::mutex mutex_;  // for the next two
  std::vector<HttpServer::Respond> waiting_;
  bool is_stopping_ = false;
  std::condition_variable wakeup_;
  std::thread thread_;
};

}  // namespace breakwater::gateway
