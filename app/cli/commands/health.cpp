// health: checks the replicas of this host. It needs no key.
#include <iostream>
#include <memory>

#include "app/cli/commands/commands.hpp"
#include "app/cli/output/output.hpp"
#include "app/node/monitoring/health.hpp"
#include "app/node/os/process_table.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater::cli {

namespace {

// A directory without a process counts only for a member. Others have left the group, or wait to be started.
std::set<ReplicaId> replicas_here(const ClusterDir& cluster) {
  std::set<ReplicaId> ids = cluster.data_dir_ids();
  std::erase_if(ids, [&](ReplicaId id) {
    return !running_replica(cluster.dir, id.value) &&
           (cluster.config.member(id) == nullptr || !std::filesystem::exists(cluster.replica_dir(id)));
  });
  if (ids.empty())
    throw UserError(cluster.dir.string() +
                    " holds no replica; run this on a replica's host, or use 'breakwater doctor'");
  return ids;
}

int check_health(const GlobalOptions& options, std::optional<std::uint32_t> only) {
  const ClusterDir cluster = open_cluster(options.cluster());
  Json replicas = Json::array();
  bool are_healthy = true;
  for (const ReplicaId id : only ? std::set{ReplicaId(*only)} : replicas_here(cluster)) {
    const std::optional<pid_t> pid = running_replica(cluster.dir, id.value);
    const Health silent{false,
                        pid ? "its process runs, but does not answer: it is starting, or it hangs" : "it does not run"};
    const Health health = pid ? ask_health(*pid, options.timeout_or(3)).value_or(silent) : silent;
    are_healthy = are_healthy && health.is_healthy;
    replicas.push_back({{"id", id.value}, {"well", health.is_healthy}, {"says", health.line}});
    if (!options.json)
      std::cout << "replica " << id.value << (health.is_healthy ? " is healthy: " : " is UNHEALTHY: ") << health.line
                << "\n";
  }
  if (options.json) print_json({{"well", are_healthy}, {"replicas", std::move(replicas)}});
  return are_healthy ? kDone : kRefused;
}

}  // namespace

void add_health_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("health", "check the replicas of this host, without a client's key");
  const auto id = std::make_shared<std::optional<std::uint32_t>>();
  command.add_option("--id", *id, "check only this replica");
  command.runs([&options, id] { return check_health(options, *id); });
}

}  // namespace breakwater::cli
