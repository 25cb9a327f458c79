// Runs a slow health check on a thread of its own, so that the HTTP server never waits for a replica.
#pragma once

#include <condition_variable>
#include <mutex>
#include <thread>
#include <vector>

#include "gateway/http/server.hpp"

namespace breakwater::gateway {

// The answer of /readyz when all is well.
HttpResponse ready_response(std::optional<std::uint64_t> slot = {});

// Each caller gets the result of a check that began after it asked. All waiting callers share one check, and there is a
// pause between two checks, so many callers load the group no more than a few do. Any thread may ask.
class HealthProbe {
 public:
  static constexpr std::chrono::milliseconds kMinInterval{100};
  static constexpr std::size_t kMaxWaiting = 2 * HttpServer::kMaxConnections;  // some waiters' callers have hung up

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
