#include "node/monitoring/event_log.hpp"

#include <fmt/ranges.h>

#include "node/monitoring/log.hpp"

namespace breakwater {

void EventLog::observe(const EngineStatus& status, const ReplicaCounters& counters, Clock::time_point now) {
  if (last_ && (last_->view != status.view || last_->role != status.role)) {
    const auto level = status.role == ReplicaRole::quarantined ? spdlog::level::err
                       : status.role == ReplicaRole::paused    ? spdlog::level::warn
                                                               : spdlog::level::info;
    const bool is_planned =
        last_->view != status.view && status.view_change_reason == ViewChangeReason::planned_hand_over;
    std::string why = is_planned                   ? ", after a planned hand-over"
                      : status.waiting_for.empty() ? ""
                                                   : ", waiting for " + status.waiting_for;
    if (status.role == ReplicaRole::view_changing && last_->view != status.view && !is_planned)
      why += fmt::format("; view {} ended because {}", last_->view.value, name_of(status.view_change_reason));
    log_event(log_, level, is_planned ? "hand_over" : "view",
              fmt::format("view {}: {} (was view {}: {}), executed {}{}", status.view.value, name_of(status.role),
                          last_->view.value, name_of(last_->role), status.executed.value, why),
              {{"view", status.view.value}, {"role", name_of(status.role)}, {"executed", status.executed.value}});
  }
  last_ = status;
  report_catching_up(status, now);
  if (!next_summary_) next_summary_ = now + kSummaryInterval;
  if (now < *next_summary_) return;
  next_summary_ = now + kSummaryInterval;
  summarise(counters);
  host_problem_.clear();
}

void EventLog::report_catching_up(const EngineStatus& status, Clock::time_point now) {
  constexpr std::chrono::seconds kInterval{3};
  const bool is_behind = status.fetches_state || status.chosen > status.executed.plus(kUsualLagSlots);
  if (is_behind && next_progress_ && now < *next_progress_) return;
  if (is_behind && next_progress_) {
    log_event(log_, spdlog::level::info, "catching_up",
              fmt::format("catching up, at slot {} of {}; waiting for {}", status.executed.value, status.chosen.value,
                          status.waiting_for.empty() ? "the next slot" : status.waiting_for),
              {{"executed", status.executed.value}, {"chosen", status.chosen.value}});
  }
  next_progress_ = is_behind ? std::optional(now + kInterval) : std::nullopt;
}

void EventLog::evidence(const EvidenceFound& found) {
  log_event(log_, spdlog::level::warn, "evidence",
            fmt::format("evidence against replica {}: {} ({} bytes kept)", found.accused.value, found.kind,
                        found.bytes.size()),
            {{"accused", found.accused.value}, {"kind", found.kind}});
}

void EventLog::observe_silence(const std::set<ReplicaId>& silent_peers) {
  for (const ReplicaId id : silent_peers) {
    if (silent_peers_.contains(id)) continue;
    log_event(log_, spdlog::level::warn, "peer_silent",
              fmt::format("replica {} has been silent for some seconds", id.value), {{"peer", id.value}});
  }
  for (const ReplicaId id : silent_peers_) {
    if (silent_peers.contains(id)) continue;
    log_event(log_, spdlog::level::info, "peer_back", fmt::format("replica {} is no longer silent", id.value),
              {{"peer", id.value}});
  }
  silent_peers_ = silent_peers;
}

void EventLog::observe_twins(const std::set<ReplicaId>& twinned) {
  for (const ReplicaId id : twinned) {
    if (twinned_.contains(id)) continue;
    log_event(log_, spdlog::level::warn, "twins",
              fmt::format("twins: two processes use the key of replica {} at once; see 'breakwater doctor'", id.value),
              {{"member", id.value}});
  }
  for (const ReplicaId id : twinned_) {
    if (twinned.contains(id)) continue;
    log_event(log_, spdlog::level::warn, "twins_ended",
              fmt::format("twins: two processes with the key of replica {} are no longer seen", id.value),
              {{"member", id.value}});
  }
  twinned_ = twinned;
}

void EventLog::observe_host(const std::string& waiting_for) {
  if (!waiting_for.empty() && std::exchange(host_problem_, waiting_for) != waiting_for)
    log_event(log_, spdlog::level::warn, "host", "waiting for " + waiting_for, {});
}

void EventLog::executed(SequenceNumber slot, const std::vector<Application::Answer>& answers, const Clients& clients) {
  if (!log_.should_log(spdlog::level::debug)) return;
  for (const Application::Answer& a : answers) {
    if (a.verdict != SessionVerdict::fresh) continue;
    const auto client = clients.find(a.request->client);
    const std::string name = client == clients.end() ? std::to_string(a.request->client.value) : client->second.name;
    const std::string id = fmt::format("{}/{}", name, a.request->number.value);
    log_event(log_, spdlog::level::debug, "executed", fmt::format("request {} executed in slot {}", id, slot.value),
              {{"request", id}, {"slot", slot.value}, {"commands", a.results.size()}});
  }
}

void EventLog::summarise(const ReplicaCounters& counters) {
  std::vector<std::string> counts;
  for (std::size_t reason = 0; reason < kRejectReasonCount; ++reason) {
    const std::uint64_t fresh = counters.rejected[reason] - logged_[reason];
    if (fresh > 0) counts.push_back(fmt::format("{} {}", kRejectReasonNames[reason], fresh));
  }
  logged_ = counters.rejected;
  if (!counts.empty()) log_.info("rejected in the last {} s: {}", kSummaryInterval.count(), fmt::join(counts, ", "));
}

}  // namespace breakwater
