#include "gateway/gateway_metrics.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "admin/health/local_findings.hpp"
#include "node/monitoring/log_queue.hpp"

namespace breakwater::gateway {

GatewayMetrics::GatewayMetrics(const HttpServer& server, const BookingApi* booking_api,
                               const std::vector<Route>& routes)
    : server_(server), booking_api_(booking_api) {
  for (const Route& route : routes) routes_.push_back({route.method, route.pattern});
  routes_.push_back({"other", "other"});
}

void GatewayMetrics::count(const HttpRequest& request, const HttpResponse& response,
                           std::chrono::microseconds duration) {
  RouteCounts& counts = *std::find_if(routes_.begin(), routes_.end() - 1, [&](const RouteCounts& route) {
    return route.method == request.method && match(route.pattern, request.path);
  });
  ++counts.by_status[response.status];
  if (!response.reason.empty()) ++problems_[response.reason];
  counts.durations.add(duration);
}

std::string GatewayMetrics::text(bool is_forked, std::uint64_t group_slot, bool is_ready_for_writes) const {
  PrometheusWriter out("breakwater_gateway_");
  add_answers(out);
  out.begin("connections", "gauge", "Open connections, without the streams.").put("", server_.open_connections());
  out.begin("streams", "gauge", "Open streams, such as those of the change feed.").put("", server_.open_streams());
  out.begin("dropped_log_lines_total", "counter", "Lines that the log could not take.").put("", dropped_log_lines());
  out.begin("certificate_expiry_timestamp_seconds", "gauge", "When the TLS certificate in use expires, in Unix time.");
  if (server_.certificate() != nullptr) out.put("", server_.certificate()->validity().end);
  if (booking_api_ != nullptr) add_bookings(out, is_forked, group_slot, is_ready_for_writes);
  return out.text();
}

void GatewayMetrics::add_answers(PrometheusWriter& out) const {
  const auto labels = [](const RouteCounts& route) {
    return fmt::format(R"(method="{}",route="{}")", route.method, route.pattern);
  };
  out.begin("answers_total", "counter", "HTTP answers.");
  for (const RouteCounts& route : routes_) {
    for (const auto& [status, count] : route.by_status)
      out.put(fmt::format(R"({},status="{}")", labels(route), status), count);
  }
  out.begin("problems_total", "counter", "Error answers and failed TLS handshakes.");
  for (const auto& [reason, count] : problems_) out.put(fmt::format(R"(reason="{}")", reason), count);
  out.begin("answer_seconds", "histogram", "Time from the end of a request to the header of its answer.");
  for (const RouteCounts& route : routes_) {
    if (!route.by_status.empty()) out.put_histogram(labels(route), route.durations.report());
  }
}

// A gateway that lacks the key to read or to write has no series about that, so it raises no alert.
void GatewayMetrics::add_bookings(PrometheusWriter& out, bool is_forked, std::uint64_t group_slot,
                                  bool is_ready_for_writes) const {
  const ReadReplica* const read_replica = booking_api_->read_replica();
  if (read_replica == nullptr) return;
  out.begin("ready", "gauge", "1 if the gateway can serve reads, or writes.");
  out.put(label("for", "reads"), !is_forked && read_replica->can_read());
  if (booking_api_->takes_writes()) out.put(label("for", "writes"), !is_forked && is_ready_for_writes);

  constexpr std::array kOutcomes = {"executed", "rejected", "not_sent", "unknown"};
  const WriteMonitor::State state = booking_api_->write_state();
  out.begin("writes_total", "counter", "Writes, by their outcome as the gateway knows it.");
  for (std::size_t i = 0; i < kOutcomes.size(); ++i) out.put(label("outcome", kOutcomes[i]), state.writes[i]);

  const feed::EmbeddedLearner::Progress& progress = read_replica->progress();
  out.begin("state_slot", "gauge", "The last slot of the gateway's verified state.").put("", progress.span.last);
  out.begin("state_lag_slots", "gauge", "How many later slots the replicas have reported.")
      .put("", group_slot - std::min(group_slot, progress.span.last));
  out.begin("idempotency_table_usage", "gauge", "At 1, the busiest client can use no new idempotency key.")
      .put("", progress.call_table_usage);
  out.begin("discarded_histories", "gauge", "Files with the events of a copy that the group contradicted.")
      .put("", discarded_events_in(read_replica->learner().journal_file().parent_path()).size());
  out.begin("state_age_seconds", "gauge", "Time since the state was last known to be up to date.")
      .put("", std::chrono::duration<double>(read_replica->learner().state_age()).count());
}

}  // namespace breakwater::gateway
