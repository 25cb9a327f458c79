#include "node/monitoring/status_report.hpp"

#include "node/host/shared_settings.hpp"
#include "node/monitoring/store_health.hpp"
#include "replica/replica.hpp"
#include "store/damage/losses.hpp"

namespace breakwater {

namespace {

void add_counts(StatusReport& report, const ReplicaCounters& replica, const TransportCounters& transport) {
  report.slots = replica.slots;
  report.requests = replica.requests;
  report.commands = replica.commands;
  report.transactions = replica.transactions;
  report.bytes_in = transport.bytes_in;
  report.bytes_out = transport.bytes_out;
  report.dropped_sends = transport.dropped_sends;
  report.refused_handshakes = transport.refused_handshakes;
  for (std::size_t reason = 0; reason < kRejectReasonCount; ++reason) {
    if (replica.rejected[reason] > 0) report.rejected[static_cast<RejectReason>(reason)] = replica.rejected[reason];
  }
  report.debug_counters.insert({{"records", replica.records},
                                {"messages_sent", replica.messages_sent},
                                {"replies", replica.replies},
                                {"evidence", replica.evidence},
                                {"frames_in", transport.frames_in},
                                {"frames_out", transport.frames_out},
                                {"malformed_frames", transport.malformed_frames},
                                {"unread_sends", transport.unread_sends},
                                {"displaced_connections", transport.displaced_connections},
                                {"early_anonymous_frames", transport.early_anonymous_frames}});
}

}  // namespace

StatusReport make_brief_report(const NodeParts& parts) {
  EngineStatus status = parts.reconfigurator.participant().status();
  StatusReport report;
  report.replica = parts.self;
  report.process = parts.process;
  report.engine = parts.host.latest().engine;
  report.configuration = parts.host.latest().number;
  report.role = status.role;
  report.view = status.view;
  report.chosen = status.chosen;
  report.executed = parts.reconfigurator.participant().executed();
  report.stable_checkpoint = status.stable_checkpoint;
  report.suspects = {status.suspects.begin(), status.suspects.end()};
  if (const NodePlugin* const plugin = parts.host.plugin()) plugin->add_to(report);
  report.settled = parts.metrics.settled();
  parts.environment.add_problems_to(status);
  if (const auto& error = parts.host.transport_error(); error && status.cause != WaitCause::descriptors)
    status.wait_for(WaitCause::host, "its host: " + error->message);
  report.cause = status.cause;
  report.waiting_for = std::move(status.waiting_for);
  return report;
}

StatusReport make_status_report(const NodeParts& parts, bool with_state_digest) {
  StatusReport report = make_brief_report(parts);
  const Participant& participant = parts.reconfigurator.participant();
  Replica* const replica = parts.reconfigurator.replica();
  report.open = participant.status(Detail::full).open_slot;
  if (with_state_digest) {
    if (replica != nullptr) report.state_digest = replica->state_digest();
    report.settings.merge(shared_settings(parts.cluster, parts.host.latest()));
  }
  report.uptime_s = (parts.clocks.steady() - parts.started) / std::chrono::seconds(1);
  report.clock_ms = parts.clocks.wall_ms();
  if (replica != nullptr) {
    report.agreed_time_ahead_ms = replica->time_ahead_us() / 1000;
    report.capacity_used_percent = replica->application().capacity_used_percent();
    report.call_table_used_percent =
        static_cast<std::uint64_t>(100 * replica->application().call_table_usage(parts.clocks.wall_time()));
  }
  report.signatures_made = parts.host.engine().signatures_made();
  report.verifications_done = parts.host.engine().signatures_verified();
  const ReplicaTransport& transport = parts.host.transport();
  add_counts(report, participant.counters(), transport.counters());
  for (const auto& [peer, time] : transport.round_trips()) report.round_trips_us[peer] = time.count();
  report.with_other_settings = parts.host.with_other_settings();
  StoreHealth store = StoreHealth::of(repair_history_of(parts.store), parts.clocks.wall_time());
  if (parts.scrubber != nullptr) store.checked_s_ago = parts.scrubber->since_complete_check() / std::chrono::seconds(1);
  store.add_to(report);
  parts.metrics.report(report);
  parts.environment.add_figures_to(report);
  return report;
}

}  // namespace breakwater
