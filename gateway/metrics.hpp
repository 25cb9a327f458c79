// Writes the metrics of the replicas and of the gateway itself, in the text format of Prometheus.
// docs/operate/monitoring.md lists them.
#pragma once

#include "admin/health/diagnosis.hpp"
#include "gateway/api/booking_api.hpp"
#include "gateway/prometheus_writer.hpp"

namespace breakwater::gateway {

// Returns the replicas' status reports as metrics.
// A Byzantine replica chooses its own series' values. It cannot add a metric, break the format, or add many series.
std::string metrics_text(const HealthCheck& health_check);

// The gateway's metrics about itself. HTTP callers cannot choose a label, so the number of series is bounded. For the
// server's thread.
class GatewayMetrics {
 public:
  // A response counts for the first of `routes` that matches, or else as "other". `booking_api` may be null.
  GatewayMetrics(const HttpServer& server, const BookingApi* booking_api, const std::vector<Route>& routes);

  void count(const HttpRequest& request, const HttpResponse& response, std::chrono::microseconds duration);
  std::string text(bool is_forked, std::uint64_t group_slot, bool is_ready_for_writes) const;

 private:
  struct RouteCounts {
    std::string method, pattern;
    std::map<unsigned, std::uint64_t> by_status = {};
    Histogram durations = {};
  };
  void add_answers(PrometheusWriter& out) const;
  void add_bookings(PrometheusWriter& out, bool is_forked, std::uint64_t group_slot, bool is_ready_for_writes) const;

  std::map<std::string, std::uint64_t> problems_;  // error responses by reason, which callers cannot choose
  const HttpServer& server_;
  const BookingApi* const booking_api_;
  std::vector<RouteCounts> routes_;  // the last is "other"
};

}  // namespace breakwater::gateway
