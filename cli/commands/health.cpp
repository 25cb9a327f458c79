// health: checks the replicas of this host. It needs no key.
#include <iostream>
#include <memory>

#include "admin/health/conflict_search.hpp"
#include "admin/health/diagnosis.hpp"
#include "admin/process/process.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/output.hpp"
#include "core/text/printable.hpp"
#include "node/last_error.hpp"
#include "node/monitoring/health.hpp"
#include "sdk/config/cluster_dir.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater::cli {

namespace {

// A directory without a process counts only for a member, or for a probe. Others have left, or wait to be started.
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

// A replica's report also says whose states differ from its own. So the reports of one host can show a fork.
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

// A busy replica always lacks the latest slots. It is behind if it still lacks them in its next report.
std::optional<std::string> why_not_ready(const StatusReport& report, const std::filesystem::path& data_dir,
                                         std::chrono::milliseconds timeout) {
  const bool learns = report.role == ReplicaRole::learner;
  if (learns && !KeyFiles(data_dir).spares().empty()) return "it waits to be admitted; its log names its request file";
  const bool takes_part = votes(report) || report.role == ReplicaRole::candidate || (learns && !report.fetches_state());
  if (!takes_part || report.has_host_problem()) return "it waits for " + report.waiting_for;
  const auto next = report.executed < report.chosen ? ask_health(data_dir, timeout) : report;
  return next && next->executed >= report.chosen ? std::nullopt : std::optional("it is behind its peers");
}

// A probe judges a replica by its own report alone. It needs no cluster.toml, because a first start has none.
int check_health(const GlobalOptions& options, std::optional<std::uint32_t> only, const std::string& probe,
                 bool needs_peer) {
  const ClusterDir cluster = probe.empty() ? open_cluster(options.cluster()) : ClusterDir{options.cluster(), {}};
  const std::set<ReplicaId> ids = only ? std::set{ReplicaId(*only)} : replicas_here(cluster, !probe.empty());
  GroupStatus group;
  for (const ReplicaId id : ids) {
    std::optional<StatusReport> report = ask_health(cluster.replica_dir(id), options.timeout_or(3));
    if (!report) {
      if (is_running(cluster, id)) group.late.insert(id);
      continue;
    }
    report->replica = id;
    group.add(*report);
    group.reports.at(id).waiting_for = printable(report->waiting_for);  // whole, because it may end with a fix
  }
  const Diagnosis diagnosis = !probe.empty() ? Diagnosis() : diagnose_from_here(cluster, group, options.timeout_or(1));
  Json replicas = Json::array();
  bool are_healthy = true;
  for (const ReplicaId id : ids) {
    bool is_healthy = false;
    std::string line =
        group.late.contains(id)
            ? "its process runs, but does not answer: it is starting, hangs, or has another network namespace"
            : "it does not run";
    if (const auto error = last_error_of(cluster.replica_dir(id))) line += ": " + *error;
    if (const auto report = group.reports.find(id); report != group.reports.end()) {
      auto problem = probe.empty() ? problem_of(report->second, diagnosis, cluster.quorums()) : std::nullopt;
      if (probe == "ready") problem = why_not_ready(report->second, cluster.replica_dir(id), options.timeout_or(3));
      if (needs_peer && !problem && report->second.cause == WaitCause::members) problem = "it hears no peer";
      is_healthy = !problem;
      line = describe_replica(report->second) + (problem ? "; " + *problem : "");
    }
    are_healthy = are_healthy && is_healthy;
    replicas.push_back({{"id", id.value}, {"healthy", is_healthy}, {"message", line}});
    if (!options.json)
      std::cout << "replica " << id.value << (is_healthy ? " is healthy: " : " is UNHEALTHY: ") << line << "\n";
  }
  if (options.json) print_json({{"healthy", are_healthy}, {"replicas", std::move(replicas)}});
  return are_healthy ? kDone : kRefused;
}

}  // namespace

void add_health_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("health", "check the replicas of this host, without a client's key");
  const auto id = std::make_shared<std::optional<std::uint32_t>>();
  const auto probe = std::make_shared<std::string>();
  const auto needs_peer = std::make_shared<bool>();
  command.add_option("--id", *id, "check only this replica");
  command.add_option("--probe", *probe, "needs no quorum; live: its loop runs; ready: it has a store and is not behind")
      .one_of({"live", "ready"});
  command.add_flag("--needs-peer", *needs_peer, "also fail while it hears no other member, as for a rollout");
  command.runs([=, &options] { return check_health(options, *id, *probe, *needs_peer); });
}

}  // namespace breakwater::cli
