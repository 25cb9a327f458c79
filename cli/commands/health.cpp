// health: checks the replicas of this host, for container probes and monitoring. It needs no client's key.
#include "node/monitoring/health.hpp"
#include "admin/health/diagnosis.hpp"
#include "admin/health/disputes.hpp"
#include "admin/process/process.hpp"
#include "cli/commands/commands.hpp"
#include "core/text/printable.hpp"
#include "node/last_error.hpp"
#include "sdk/config/cluster_dir.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater::cli {

namespace {

// Returns the replicas to check. With --probe, that is every data directory. Otherwise, a directory whose replica
// neither runs nor is a member is skipped, because that replica has left the group or has not joined yet.
std::set<ReplicaId> replicas_here(const ClusterDir& cluster, bool is_probe) {
  std::set<ReplicaId> ids = cluster.data_dir_ids();
  std::erase_if(ids, [&](ReplicaId id) {
    return !is_running(cluster, id) && !is_probe &&
           (cluster.config.member(id) == nullptr || !std::filesystem::exists(cluster.replica_dir(id)));
  });
  if (ids.empty())
    throw UserError(cluster.dir.string() +
                    " holds no replica; run this on a replica's host, or use 'breakwater doctor'");
  return ids;
}

// Diagnoses the group from the reports of this host's replicas alone. They can still show a fork, because each report
// names the peers whose states differ from its own.
Diagnosis diagnose_from_here(const ClusterDir& cluster, GroupStatus group, std::chrono::milliseconds timeout) {
  std::erase_if(group.reports, [&](const auto& report) { return cluster.config.member(report.first) == nullptr; });
  group.evaluate(cluster.config);
  try {
    group.conflict = find_conflict(cluster, Disputes(group, cluster.config), timeout);
  } catch (const UserError&) {  // a key is here, but this user may not read it
    group.conflict.reset();
  }
  HealthCheck health_check{cluster, cluster.config.number, "", ProbeResult::not_tried, false, std::move(group), {}, {}};
  for (const auto& [id, member] : cluster.config.replicas) {
    if (!health_check.group.reports.contains(id)) health_check.processes[id] = ReplicaProcess::elsewhere;
  }
  return diagnose(health_check);
}

// Implements --probe ready. A busy replica has always decided some slots that it has not executed yet. So it counts as
// behind only if it has still not executed them in its next report.
std::optional<std::string> why_not_ready(const StatusReport& report, const std::filesystem::path& data_dir,
                                         std::chrono::milliseconds timeout) {
  const bool learns = report.role == ReplicaRole::learner;
  if (learns && !KeyFiles(data_dir).spares().empty()) return "it waits to be admitted; its log names its request file";
  const bool takes_part = votes(report) || report.role == ReplicaRole::candidate || (learns && !report.fetches_state());
  if (!takes_part || report.has_host_problem()) return "it waits for " + report.waiting_for;
  const auto next = report.executed < report.chosen ? ask_health(data_dir, timeout) : report;
  if (!next) return "it answered once, but not a second time";
  return next->executed >= report.chosen ? std::nullopt : std::optional("it is behind its peers");
}

struct HealthArguments {
  std::optional<std::uint32_t> id;
  std::string probe;
  bool needs_peer = false;
};

GroupStatus ask_replicas_here(const ClusterDir& cluster, const std::set<ReplicaId>& ids,
                              std::chrono::milliseconds timeout) {
  GroupStatus group;
  for (const ReplicaId id : ids) {
    std::optional<StatusReport> report = ask_health(cluster.replica_dir(id), timeout);
    if (!report) {
      if (is_running(cluster, id)) group.late.insert(id);
      continue;
    }
    report->replica = id;
    group.add(*report);
    group.reports.at(id).waiting_for = printable(report->waiting_for);  // add() cut the text, which may end with a fix
  }
  return group;
}

std::string why_no_report(const ClusterDir& cluster, ReplicaId id, bool runs) {
  const std::string why =
      runs ? "its process runs, but does not answer: it may be starting, be suspended, wait for its disk, or have "
             "another network namespace"
           : "it does not run";
  const auto error = last_error_of(cluster.replica_dir(id));
  return error ? why + ": " + *error : why;
}

// With --probe, a replica is judged by its own report alone, without cluster.toml: a new replica has none yet.
CommandResult check_health(const GlobalOptions& options, const HealthArguments& a) {
  const bool is_probe = !a.probe.empty();
  const ClusterDir cluster = is_probe ? ClusterDir{options.cluster(), {}} : open_cluster(options.cluster());
  const std::set<ReplicaId> ids = a.id ? std::set{ReplicaId(*a.id)} : replicas_here(cluster, is_probe);
  const GroupStatus group = ask_replicas_here(cluster, ids, options.timeout_or(3));
  const Diagnosis diagnosis = is_probe ? Diagnosis() : diagnose_from_here(cluster, group, options.timeout_or(1));

  Json replicas = Json::array();
  Lines text;
  bool are_healthy = true;
  const auto add_verdict = [&](ReplicaId id, bool is_healthy, const std::string& message) {
    are_healthy = are_healthy && is_healthy;
    replicas.push_back({{"id", id.value}, {"healthy", is_healthy}, {"message", message}});
    text.add("replica {} is {}: {}", id.value, is_healthy ? "healthy" : "UNHEALTHY", message);
  };
  for (const ReplicaId id : ids) {
    if (!group.reports.contains(id)) {
      add_verdict(id, false, why_no_report(cluster, id, group.late.contains(id)));
      continue;
    }
    const StatusReport& report = group.reports.at(id);
    auto problem = is_probe ? std::nullopt : problem_of(report, diagnosis, cluster.quorums());
    if (a.probe == "ready") problem = why_not_ready(report, cluster.replica_dir(id), options.timeout_or(3));
    if (a.needs_peer && !problem && report.cause == WaitCause::members) problem = "it hears no peer";
    add_verdict(id, !problem, describe_replica(report) + (problem ? "; " + *problem : ""));
  }

  return {{{"healthy", are_healthy}, {"replicas", replicas}}, text, are_healthy ? kDone : kRefused};
}

}  // namespace

void add_health_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("health", "check the replicas of this host, without a client's key");
  const auto a = std::make_shared<HealthArguments>();
  command.add_option("--id", a->id, "check only this replica");
  command
      .add_option("--probe", a->probe,
                  "check each replica on its own, even without a quorum. live: it answers; ready: it also has a store, "
                  "and is not behind its peers")
      .one_of({"live", "ready"});
  command.add_flag("--needs-peer", a->needs_peer,
                   "also fail while a replica hears no other member; use it between the restarts of a rollout");
  command.needs(kRunningGroup).runs([&options, a] { return check_health(options, *a); });
}

}  // namespace breakwater::cli
