#include "app/gateway/gateway_metrics.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace breakwater::gateway {

namespace {

// Appends the description of a metric, and returns a function that appends one of its series.
auto begin_metric(std::string& out, std::string_view name, std::string_view type, std::string_view help) {
  out += fmt::format("# HELP breakwater_gateway_{0} {1}\n# TYPE breakwater_gateway_{0} {2}\n", name, help, type);
  return [&out, name](auto value, const std::string& labels = "", std::string_view ending = "") {
    out += fmt::format("breakwater_gateway_{}{}{} {}\n", name, ending,
                       labels.empty() ? "" : fmt::format("{{{}}}", labels), value);
  };
}

}  // namespace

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
  const double seconds = std::chrono::duration<double>(duration).count();
  ++counts.by_status[response.status];
  ++counts.by_duration[std::ranges::lower_bound(kBoundsSeconds, seconds) - kBoundsSeconds.begin()];
  counts.seconds += seconds;
}

std::string GatewayMetrics::text(bool is_forked, bool is_ready_for_writes) const {
  std::string out;
  add_answers(out);
  begin_metric(out, "connections", "gauge", "Open connections, without the streams.")(server_.open_connections());
  begin_metric(out, "streams", "gauge", "Open streams, such as those of the change feed.")(server_.open_streams());
  if (booking_api_ != nullptr) add_bookings(out, is_forked, is_ready_for_writes);
  return out;
}

void GatewayMetrics::add_answers(std::string& out) const {
  const auto labels = [](const RouteCounts& route) {
    return fmt::format(R"(method="{}",route="{}")", route.method, route.pattern);
  };
  const auto answers = begin_metric(out, "answers_total", "counter", "HTTP answers.");
  for (const RouteCounts& route : routes_) {
    for (const auto& [status, count] : route.by_status)
      answers(count, fmt::format(R"({},status="{}")", labels(route), status));
  }
  const auto durations =
      begin_metric(out, "answer_seconds", "histogram", "From the end of a request to the header of its answer.");
  for (const RouteCounts& route : routes_) {
    if (route.by_status.empty()) continue;
    std::uint64_t count = 0;
    for (std::size_t bucket = 0; bucket < route.by_duration.size(); ++bucket) {
      const std::string bound = bucket < kBoundsSeconds.size() ? fmt::format("{}", kBoundsSeconds[bucket]) : "+Inf";
      durations(count += route.by_duration[bucket], fmt::format(R"({},le="{}")", labels(route), bound), "_bucket");
    }
    durations(route.seconds, labels(route), "_sum");
    durations(count, labels(route), "_count");
  }
}

// A gateway that lacks the key for a job has no series about that job, so it raises no alert.
void GatewayMetrics::add_bookings(std::string& out, bool is_forked, bool is_ready_for_writes) const {
  const ReadReplica* const read_replica = booking_api_->read_replica();
  if (read_replica == nullptr) return;
  const auto ready = begin_metric(out, "ready", "gauge", "1 if the gateway can serve reads, or writes.");
  ready(!is_forked && read_replica->can_read() ? 1 : 0, R"(for="reads")");
  if (booking_api_->takes_writes()) ready(!is_forked && is_ready_for_writes ? 1 : 0, R"(for="writes")");

  const WriteMonitor::State state = booking_api_->write_state();
  const auto writes = begin_metric(out, "writes_total", "counter", "Writes, by what the gateway knows of them.");
  writes(state.executed, R"(outcome="executed")");
  writes(state.rejected, R"(outcome="rejected")");
  writes(state.not_sent, R"(outcome="not_sent")");
  writes(state.unknown, R"(outcome="unknown")");

  const feed::EmbeddedLearner::Progress& progress = read_replica->progress();
  begin_metric(out, "state_slot", "gauge", "The last slot of the gateway's verified state.")(progress.span.last);
  begin_metric(out, "state_lag_slots", "gauge", "How many later slots the replicas have reported.")(
      progress.group_slot - std::min(progress.group_slot, progress.span.last));
  begin_metric(out, "idempotency_table_usage", "gauge",
               "At 1, the busiest client can use no new idempotency key.")(progress.call_table_usage);
  begin_metric(out, "state_age_seconds", "gauge", "Since the state was last known to be up to date.")(
      std::chrono::duration<double>(read_replica->learner().state_age()).count());
}

}  // namespace breakwater::gateway
