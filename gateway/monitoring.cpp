#include "gateway/monitoring.hpp"

namespace breakwater::gateway {

namespace {
HttpResponse forked_response() {
  return unavailable("forked", "agreement among the replicas is broken; run 'breakwater doctor'");
}
}  // namespace

Monitoring::Monitoring(HttpServer& server, ClusterDir cluster, BookingApi* booking_api,
                       std::chrono::milliseconds timeout)
    : server_(server),
      cluster_(std::move(cluster)),
      booking_api_(booking_api),
      timeout_(timeout),
      own_metrics_(server, booking_api, routes_),
      group_metrics_(
          [this] { return HttpResponse{200, "text/plain; version=0.0.4; charset=utf-8", group_.metrics()}; }),
      readiness_([this] {
        HttpResponse response = measure_write_readiness();
        was_ready_ = response.status == 200;
        return response;
      }),
      fork_check_([this] {
        group_.refresh();
        return HttpResponse();
      }) {
  server.on_answer(std::bind_front(&GatewayMetrics::count, &own_metrics_));
}

std::vector<Route> Monitoring::all_routes() {
  std::vector<Route> routes = booking_api_ != nullptr ? booking_api_->routes() : std::vector<Route>();
  routes.push_back({"GET", "/metrics", [this](const RouteCall& call) { get_metrics(call); }, Access::anyone});
  routes.push_back({"GET", "/readyz", [this](const RouteCall& call) { get_readiness(call); }, Access::anyone});
  return routes;
}

// Serves /metrics. It sends a test command only after a failure, or an idle gateway would never become ready again.
void Monitoring::get_metrics(const RouteCall& call) {
  if (booking_api_ != nullptr && (!was_ready_ || booking_api_->write_state().has_failed))
    readiness_.ask([](const HttpResponse&) {});
  group_metrics_.ask([this, respond = call.respond](HttpResponse of_group) {
    server_.post([this, respond, response = std::move(of_group)]() mutable {
      const bool is_ready_for_writes = was_ready_ && booking_api_ != nullptr && booking_api_->expects_to_write();
      if (response.status == 200)
        response.body += own_metrics_.text(group_.is_forked(), group_.executed(), is_ready_for_writes);
      respond(std::move(response));
    });
  });
}

void Monitoring::get_readiness(const RouteCall& call) {
  const std::string purpose = call.parameter("for").value_or("writes");
  if (purpose == "writes") return readiness_.ask(call.respond);
  if (purpose != "reads") return call.respond(problem(400, "malformed", "ask with ?for=reads or ?for=writes"));
  if (booking_api_ == nullptr) return call.respond(unavailable("no_key", "this gateway keeps no copy of the bookings"));
  const ReadReplica* const read_replica = booking_api_->read_replica();
  if (read_replica == nullptr) return call.respond(booking_api_->refusal());
  fork_check_.ask([](const HttpResponse&) {});  // refresh for the next caller; this one does not wait
  if (group_.is_forked()) return call.respond(forked_response());
  call.respond(read_replica->can_read() ? read_replica->with_age(ready_response()) : read_replica->stale_response());
}

// Every reason not to be ready for writes belongs here. The metric `ready` shows the last result.
HttpResponse Monitoring::measure_write_readiness() {
  group_.refresh();
  if (group_.is_forked()) return forked_response();
  if (booking_api_ != nullptr) return booking_api_->readiness();
  if (std::chrono::steady_clock::now() < proven_until_) return ready_response();
  const ProbeResult probe = send_probe(open_again(cluster_), timeout_);  // the keys may have changed
  if (probe == ProbeResult::key_refused)
    return unavailable("no_key", "the group no longer accepts the gateway's key; run 'breakwater doctor'");
  if (probe != ProbeResult::answered)
    return unavailable("no_quorum", "a command was not answered in time; run 'breakwater doctor'");
  proven_until_ = std::chrono::steady_clock::now() + kWriteProbeInterval;
  return ready_response();
}

}  // namespace breakwater::gateway
