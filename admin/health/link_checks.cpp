// Checks the links between the replicas, from what each reports about its peers.
#include <fmt/format.h>

#include <algorithm>

#include "admin/health/checks.hpp"
#include "admin/health/remedies.hpp"
#include "core/text/named_replicas.hpp"
#include "node/monitoring/injected_faults.hpp"
#include "sdk/config/suggested_commands.hpp"

namespace breakwater::doctor {

namespace {

void check_silent_links(Examination& exam) {
  for (const auto& [id, report] : exam.group.reports) {
    const Member& member = exam.cluster.config.replicas.at(id);
    if (exam.has_other_settings(id) || report.role == ReplicaRole::paused || report.role == ReplicaRole::learner ||
        report.role == ReplicaRole::repairing)
      continue;  // another finding covers this replica
    if (exam.is_missed(id)) {
      const bool leads = report.role == exam.cluster.config.descriptor().leading_role;
      exam.find("silent", id,
                fmt::format("{}{} answers here, but the others hear nothing from it", named(id),
                            leads ? ", which thinks that it leads," : ""),
                fmt::format("check that {} can reach the others' replica ports; {}", member.host,
                            log_of(exam.cluster, member)));
      continue;
    }
    for (const auto& [other, theirs] : exam.group.reports) {
      const bool is_mutual = exam.misses(report, other);
      if (!exam.misses(theirs, id) || exam.is_missed(other) || exam.has_other_settings(other) ||
          (is_mutual && other < id))
        continue;
      const Member& to = exam.cluster.config.replicas.at(other);
      exam.find(is_mutual ? "link" : "one_way_link", is_mutual ? std::nullopt : std::optional(other),
                is_mutual
                    ? fmt::format("{} and {} hear nothing from each other", named(id), named(other))
                    : fmt::format("{} says that it hears nothing from {} (one way only)", named(other), named(id)),
                fmt::format("check that {} can reach {} port {}, also with large packets{}", member.host, to.host,
                            to.replica_port, is_mutual ? ", and the way back" : ""));
    }
  }
}

// Reports links that fault injection has cut or slowed. A link counts only if the replicas at both ends report it.
void check_injected_faults(Examination& exam, std::set<ReplicaId> StatusReport::* peers, const std::string& cause,
                           const std::string& action) {
  std::set<ReplicaId> ends;
  for (const auto& [id, report] : exam.group.reports) {
    for (const ReplicaId peer : report.*peers) {
      if (exam.group.reports.contains(peer) && (exam.group.reports.at(peer).*peers).contains(id)) ends.insert(id);
    }
  }
  if (ends.size() < 2 || !exam.cluster.config.fault_injection) return;
  exam.find(cause, {}, fmt::format("fault injection {} links among replicas {}", action, listed(ends)),
            command_for(exam.cluster.dir, "links"));
}

std::set<ReplicaId> cut_off_from_clients(const Examination& exam) {
  std::set<ReplicaId> ids;
  for (const auto& [id, report] : exam.group.reports) {
    if (exam.cluster.config.fault_injection && report.debug_counters.contains(kCounterOfCutClients)) ids.insert(id);
  }
  return ids;
}

}  // namespace

bool are_clients_cut_off(const Examination& exam) {
  const std::set<ReplicaId> ids = cut_off_from_clients(exam);
  const EngineDescriptor& engine = exam.cluster.config.descriptor();
  if (engine.signs) return !ids.empty() && exam.group.reports.size() - ids.size() < exam.quorums.weak;
  return std::ranges::any_of(ids, [&](ReplicaId id) { return exam.group.reports.at(id).role == engine.leading_role; });
}

void check_links(Examination& exam) {
  check_silent_links(exam);
  check_injected_faults(exam, &StatusReport::slowed, "slow_link", "slows down, or loses messages on,");
  check_injected_faults(exam, &StatusReport::cut_off, "link", "has cut");
  if (const std::set<ReplicaId> ids = cut_off_from_clients(exam); !ids.empty()) {
    exam.find("link", {}, "fault injection has cut the clients' links to " + named_replicas(ids),
              command_for(exam.cluster.dir, "links"));
  }
}

// Reports the replicas that execute late, and counts them. A quorum that needed them would be as slow.
std::uint32_t check_laggards(Examination& exam) {
  std::uint32_t count = 0;
  for (const ReplicaId id : exam.health_check.laggards) {
    if (exam.has_finding(id)) continue;
    const Member& member = exam.cluster.config.replicas.at(id);
    exam.find("slow_link", id, named(id) + " had not executed the test command a second after the others",
              fmt::format("check delay and loss between {} and the others (ping), and that host's load and disk",
                          member.host));
    ++count;
  }
  return count;
}

// Reports that the group is stuck although a quorum of replicas has no finding. The reports do not show why.
void check_agreement(Examination& exam) {
  const auto sound = exam.count([&](const StatusReport& report) { return !exam.has_finding(report.replica); });
  if (sound < exam.quorums.live_quorum()) return;
  const bool is_cut =
      exam.cluster.config.fault_injection && exam.count([](const StatusReport& r) { return !r.cut_off.empty(); }) > 0;
  if (!is_cut && are_clients_cut_off(exam)) return;  // check_links() has named the cause
  exam.find("no_agreement", {}, "enough replicas answer and show no fault, but they decide nothing",
            is_cut ? "some links were cut on purpose: " + command_for(exam.cluster.dir, "links")
                   : "check the links between the replicas' hosts; over slow links, run this with a longer --timeout");
}

}  // namespace breakwater::doctor
