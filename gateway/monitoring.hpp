// The routes /metrics and /readyz. docs/operate/monitoring.md describes them.
#pragma once

#include <atomic>

#include "gateway/group_monitor.hpp"
#include "gateway/metrics.hpp"

namespace breakwater::gateway {

// The longest wait for replicas in one step of /metrics or /readyz. A scrape may wait for the poll that is under way,
// and then for its own, and Prometheus gives it up after 10 s by default. So a longer --timeout does not apply here.
inline constexpr std::chrono::seconds kMaxProbeTimeout{2};

// It also counts the server's responses, so the server must not run after it is destroyed. For the server's thread.
class Monitoring {
 public:
  // `booking_api` is null for another service than bookings. `timeout` is for each step that waits for replicas.
  Monitoring(HttpServer& server, ClusterDir cluster, BookingApi* booking_api, std::chrono::milliseconds timeout);

  // The monitoring routes, and those of the booking API.
  const std::vector<Route>& routes() const { return routes_; }
  GroupMonitor& group() { return group_; }

 private:
  std::vector<Route> all_routes();
  void get_metrics(const RouteCall& call);
  void get_readiness(const RouteCall& call);
  HttpResponse measure_write_readiness();

  HttpServer& server_;
  const ClusterDir cluster_;
  BookingApi* const booking_api_;
  const std::chrono::milliseconds timeout_;
  std::chrono::steady_clock::time_point proven_until_;  // without a booking API: no new test command until then
  std::atomic<bool> was_ready_ = true;                  // the last result of measure_write_readiness()
  const std::vector<Route> routes_ = all_routes();
  GatewayMetrics own_metrics_;
  GroupMonitor group_{cluster_, timeout_};
  HealthProbe group_metrics_, readiness_, fork_check_;  // last, so that their threads end first
};

}  // namespace breakwater::gateway
