// Prometheus sees an increase only between two samples of a series. So each series that an alert or a panel gives to
// rate() or increase() is there, at 0, before it counts anything.
#include "gateway/metrics.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "admin/health/local_findings.hpp"
#include "gateway/prometheus_writer.hpp"
#include "node/monitoring/log_queue.hpp"
#include "node/monitoring/phase_timer.hpp"
#include "node/monitoring/store_health.hpp"

namespace breakwater::gateway {

namespace {

class MetricsWriter : PrometheusWriter {
 public:
  explicit MetricsWriter(const HealthCheck& health_check)
      : PrometheusWriter("breakwater_"),
        configuration_(health_check.cluster.config),
        quorums_(configuration_.quorums()),
        group_(health_check.group),
        diagnosis_(diagnose(health_check)) {}

  std::string write() && {
    add_group();
    add_members();
    add_progress();
    add_peers();
    add_faults();
    add_phases();
    add_stores();
    begin("commit_seconds", "histogram", "Time from the proposal of a slot until the replica has executed it.");
    for (const auto& [id, report] : group_.reports) put_histogram(of(id), report.commits);
    begin("store_sync_seconds", "histogram", "Duration of one durable write of the store.");
    for (const auto& [id, report] : group_.reports) put_histogram(of(id), report.syncs);
    of_replicas("slots_total", "counter", "Slots that the replica has executed.", &StatusReport::slots);
    of_replicas("requests_total", "counter", "Requests that the replica has executed.", &StatusReport::requests);
    of_replicas("commands_total", "counter", "Commands that the replica has executed.", &StatusReport::commands);
    of_replicas("received_bytes_total", "counter", "Bytes from replicas and clients.", &StatusReport::bytes_in);
    of_replicas("sent_bytes_total", "counter", "Bytes to replicas and clients.", &StatusReport::bytes_out);
    of_replicas("dropped_sends_total", "counter", "Messages that were dropped because a link was down or full.",
                &StatusReport::dropped_sends);
    of_replicas("refused_handshakes_total", "counter", "Connections without a key of the group.",
                &StatusReport::refused_handshakes);
    of_replicas("fetching_state", "gauge", "1 while the replica fetches the others' state.",
                &StatusReport::fetches_state);
    return text();
  }

 private:
  static std::string of(ReplicaId id) { return label("replica", std::to_string(id.value)); }
  void of_replicas(const std::string& name, const std::string& type, const std::string& help,
                   const std::function<std::uint64_t(const StatusReport&)>& value) {
    begin(name, type, help);
    for (const auto& [id, report] : group_.reports) put(of(id), value(report));
  }
  void of_members(const std::string& name, const std::string& help, const auto& those) {
    begin(name, "gauge", help);
    for (const ReplicaId id : quorums_.ids()) put(of(id), those.contains(id));
  }
  // `value` may return nothing, and that link then has no series.
  void of_links(const std::string& name, const std::string& type, const std::string& help, const auto& value) {
    begin(name, type, help);
    for (const auto& [id, report] : group_.reports) {
      for (const ReplicaId peer : quorums_.ids()) {
        if (const std::optional figure = value(report, peer); figure && peer != id)
          put(fmt::format("{},{}", of(id), label("peer", std::to_string(peer.value))), *figure);
      }
    }
  }

  void add_group() {
    begin("verdict", "gauge", "1 for the group's present verdict, and 0 for the others.");
    for (const std::string_view name : kVerdictNames)
      put(label("verdict", std::string(name)), name == name_of(diagnosis_.verdict));
    begin("faults_left", "gauge",
          "How many more replicas may crash. -1 if no working quorum is seen, or after a fork.");
    put("", diagnosis_.faults_left ? std::to_string(*diagnosis_.faults_left) : "-1");
    begin("liars_left", "gauge", "How many more replicas may lie. -1 if no working quorum is seen, or after a fork.");
    put("", diagnosis_.liars_left ? std::to_string(*diagnosis_.liars_left) : "-1");
    begin("faults_tolerated", "gauge", "How many replicas of a healthy group may crash.");
    put("", quorums_.n - quorums_.live_quorum());
    begin("agreed_time_ahead_seconds", "gauge", "How far agreed time is ahead of the replicas' clocks.");
    put("", as_seconds(1e3 * static_cast<double>(diagnosis_.agreed_time_ahead_ms)));
    begin("configuration", "gauge", "The number of the group's latest configuration.");
    put(label("engine", configuration_.engine), configuration_.number);
  }

  void add_members() {
    of_members("up", "1 if the replica answered the gateway.", group_.reports);
    of_members("voting", "1 if the replica takes part in decisions.", group_.voting());
    of_members("convicted", "1 if the replica is convicted of lying.", group_.convicted(configuration_));
    of_members("distrusted",
               "1 if the replica is convicted, has had a wrong state, or has a twin or an injected fault.",
               diagnosis_.distrusted);
    of_members("clock_skewed", "1 if the replica's clock is too far from the others'.", group_.skewed_clocks);
    begin("replica_info", "gauge", "The replica's role and its program's version.");
    for (const auto& [id, r] : group_.reports)
      put(fmt::format("{},{},{}", of(id), label("role", name_of(r.role)), label("version", r.version)), 1);
    begin("clock_offset_seconds", "gauge", "How far the replica's clock is ahead of the gateway's.");
    for (const auto& [id, ahead] : group_.clocks_ahead)
      put(of(id), as_seconds(1e3 * static_cast<double>(ahead.count())));
    of_replicas("uptime_seconds", "gauge", "Seconds since the replica started.", &StatusReport::uptime_s);
    of_replicas("resident_memory_bytes", "gauge", "The replica's memory.", &StatusReport::rss_bytes);
    begin("capacity_usage", "gauge", "At 1, the group has max_suites suites, and refuses new ones.");
    for (const auto& [id, report] : group_.reports)
      put(of(id), static_cast<double>(report.capacity_used_percent) / 100);
  }

  void add_progress() {
    of_replicas("chosen_slot", "gauge", "The highest slot that the replica knows a quorum has decided.",
                [](const StatusReport& r) { return r.chosen.value; });
    of_replicas("executed_slot", "gauge", "The highest slot that the replica has executed.",
                [](const StatusReport& r) { return r.executed.value; });
    of_replicas("lag_slots", "gauge", "How many slots the group has decided that the replica has not executed.",
                [&](const StatusReport& r) { return group_.lag_of(r, quorums_); });
    of_replicas("stable_checkpoint_slot", "gauge", "The replica's latest stable checkpoint.",
                [](const StatusReport& r) { return r.stable_checkpoint.value; });
    of_replicas("view", "gauge", "The replica's view, which some engines call its term.",
                [](const StatusReport& r) { return r.view.value; });
    begin("view_changes_total", "counter",
          "How often the replica went on to a later view. The cause 'planned hand-over' is normal under load.");
    for (const auto& [id, report] : group_.reports) {
      for (std::uint8_t i = 0; i <= std::to_underlying(kLastViewChangeReason); ++i) {
        const auto cause = static_cast<ViewChangeReason>(i);
        put(fmt::format("{},{}", of(id), label("cause", label_of(cause))), figure_of(report.view_changes, cause));
      }
    }
  }

  void add_peers() {
    const auto round_trip = [](const StatusReport& r, ReplicaId peer) {
      const std::uint64_t us = figure_of(r.round_trips_us, peer);
      return us > 0 ? std::optional(as_seconds(us)) : std::nullopt;
    };
    of_links("peer_round_trip_seconds", "gauge",
             "Round-trip time to a peer, as TCP measures it. Absent while the link is down.", round_trip);
    of_links("peer_silent", "gauge", "1 if the replica expects to hear this peer, and has not for some seconds.",
             [&](const StatusReport& r, ReplicaId peer) { return misses(configuration_.descriptor(), r, peer); });
    of_links("missed_votes_total", "counter",
             "Executed slots for which the peer's last vote had not come a second later.",
             [](const StatusReport& r, ReplicaId peer) { return figure_of(r.missed_votes, peer); });
  }

  void add_faults() {
    of_replicas("suspects", "gauge", "How many replicas this one says it can prove to have lied.",
                [](const StatusReport& r) { return r.suspects.size(); });
    begin("rejected_total", "counter", "Messages and requests that the replica dropped.");
    for (const auto& [id, report] : group_.reports) {
      for (std::size_t i = 0; i < kRejectReasonCount; ++i) {
        put(fmt::format("{},{}", of(id), label("reason", kRejectReasonNames[i])),
            figure_of(report.rejected, static_cast<RejectReason>(i)));
      }
    }
  }

  void add_stores() {
    begin("store_check_age_seconds", "gauge", "Time since the replica last checked its whole store.");
    for (const auto& [id, report] : group_.reports) {
      if (const auto age = StoreHealth::in(report).checked_s_ago) put(of(id), *age);
    }
    of_replicas("store_repairs_total", "counter", "How often the replica has found its store damaged, and rebuilt it.",
                [](const StatusReport& r) { return StoreHealth::in(r).repairs; });
    of_replicas("store_recent_repairs", "gauge",
                fmt::format("The repairs within the last {} days.", StoreHealth::kRecentDays),
                [](const StatusReport& r) { return StoreHealth::in(r).recent_repairs; });
  }

  void add_phases() {
    begin("phase_seconds", "summary", "Time that a command spends in each phase, at the replica that orders it.");
    for (const auto& [id, report] : group_.reports) {
      const PhaseTotals totals = PhaseTotals::in(report);
      for (std::size_t phase = 0; phase < kCallPhaseNames.size(); ++phase) {
        const std::string labels = fmt::format("{},{}", of(id), label("phase", kCallPhaseNames[phase]));
        put(labels, as_seconds(totals.sums_us[phase]), "_sum");
        put(labels, totals.commands, "_count");
      }
    }
  }

  const Configuration& configuration_;
  const Quorums quorums_;
  const GroupStatus& group_;
  const Diagnosis diagnosis_;
};

}  // namespace

std::string metrics_text(const HealthCheck& health_check) { return MetricsWriter(health_check).write(); }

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
  for (const RouteCounts& route : routes_) out.put_histogram(labels(route), route.durations.report());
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
