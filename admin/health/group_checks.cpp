// Checks what concerns no single member: this machine's files and clock, agreed time, and the group's limits.
#include <fmt/format.h>

#include <algorithm>

#include "admin/health/checks.hpp"
#include "admin/process/hosts.hpp"
#include "node/host/shared_settings.hpp"
#include "sdk/config/suggested_commands.hpp"

namespace breakwater::doctor {

void check_this_machine(Examination& exam) {
  const std::string fix = "copy cluster.toml from a replica's host to " + exam.cluster.dir.string();
  // On the way to another host, an open port without an answer has more causes; check_silent_replica() names them.
  const auto is_open_here = [&](ReplicaId id) {
    return is_known_to_be_local(exam.cluster.config.replicas.at(id).host) &&
           exam.health_check.processes.at(id) == ReplicaProcess::elsewhere && !exam.health_check.hanging.contains(id);
  };
  const bool has_open_ports =
      exam.group.reports.empty() && std::ranges::any_of(exam.health_check.listening, is_open_here);
  if (exam.health_check.probe == ProbeResult::key_refused) {
    exam.find("key", {}, "the group no longer accepts the key of " + exam.health_check.client,
              fix + "; see 'breakwater client list'");
  } else if (has_open_ports) {
    exam.find(
        "old_cluster_file", {}, "replicas' ports are open, but no replica answers " + exam.health_check.client,
        "if this cluster.toml or that client's key is old, " + fix + "; else see which programs have those ports");
  }
}

// Compares this machine's cluster.toml with the settings that most replicas report. Returns true if it differs so
// much that this machine cannot talk to the group, or judge it.
bool check_cluster_file(Examination& exam) {
  bool is_other_group = false;
  for (const auto& [name, own] : shared_settings(exam.cluster.config, exam.cluster.config)) {
    std::map<std::string, std::size_t> values;
    for (const auto& [id, report] : exam.group.reports) {
      if (is_about(exam.cluster.config, report) && report.settings.contains(name)) ++values[report.settings.at(name)];
    }
    for (const auto& [value, reports] : values) {
      if (value == own || reports < exam.quorums.weak || 2 * reports <= exam.group.reports.size()) continue;
      exam.find("cluster_file_differs", {},
                fmt::format("{} is {} in this machine's cluster.toml, but {} in the group's", name, own, value),
                fmt::format("correct {} or copy it from another replica's host, and restart what uses it",
                            exam.cluster.cluster_file().string()));
      is_other_group |= name == "id" || name == "engine" || name == "replicas";
    }
  }
  return is_other_group;
}

// Checks agreed time, and this machine's clock, against the replicas' clocks, which may all agree and still be wrong.
void check_clocks(Examination& exam) {
  if (exam.is_time_ahead()) {
    const std::uint64_t seconds = exam.agreed_time_ahead_ms() / 1000;
    exam.find(
        "clock", {},
        fmt::format("agreed time is {} s ahead of the replicas' clocks; until they reach it, calls with an earlier "
                    "deadline are refused, and no hold or lease expires",
                    seconds),
        fmt::format("if the clocks are behind, on each host: timedatectl set-ntp true. If they are right, wait {} s, "
                    "or restore the group, which sets agreed time back: stop all replicas, run 'breakwater store "
                    "export --id N FILE' for each, and then 'breakwater group restore plan' (docs/operate/trouble.md, "
                    "\"A wrong clock\")",
                    seconds));
  }

  const std::uint64_t skew_ms = exam.cluster.config.protocol.max_clock_skew_ms;
  const auto differs = [&](const auto& clock) { return std::cmp_greater(std::abs(clock.second.count()), skew_ms); };
  if (std::ranges::count_if(exam.group.clocks_ahead, differs) >= exam.quorums.quorum) {
    exam.find("clock", {},
              "the replicas' clocks differ from this machine's, so holds end at the wrong time, and calls from here "
              "may be refused for their deadline",
              "here and on each host: timedatectl set-ntp true");
  }
}

void check_tables(Examination& exam) {
  if (exam.group.reached(exam.quorums, &StatusReport::call_table_used_percent) >= 100) {
    exam.find("idempotency_table_full", {},
              "a client has filled its share of the idempotency table, so its new calls are refused",
              "wait until keys expire, or: " +
                  command_for(exam.cluster.dir, "group change --set idempotency_table_bytes=BYTES"));
  }
  if (exam.group.reached(exam.quorums, &StatusReport::capacity_used_percent) < 100) return;
  if (exam.cluster.config.service != kBookingService)
    return exam.find("capacity_full", {}, "the service is at its capacity", "remove data, or raise its limit");
  exam.find("capacity_full", {}, "the group has reached its limit of suites or of open voyages, so it refuses new ones",
            "close past voyages, or: " + command_for(exam.cluster.dir, "group change --set max_suites=COUNT"));
}

}  // namespace breakwater::doctor
