// stop: stops the local replicas of the cluster, however they were started.
#include "admin/process/stop.hpp"
#include "admin/process/hosts.hpp"
#include "admin/process/process.hpp"
#include "cli/commands/commands.hpp"
#include "core/text/named_replicas.hpp"

namespace breakwater::cli {

namespace {

// Throws UserError unless this machine can stop the replica. It need not be a member: a learner may be stopped too.
ReplicaId stoppable_replica(const ClusterDir& cluster, ReplicaId id) {
  if (!cluster.data_dir_ids().contains(id))
    throw user_error("--id {}: this cluster has replicas {}", id.value, ids_of(cluster.config));
  const Member* const member = cluster.config.member(id);
  if (member != nullptr && !is_running(cluster, id) && !is_local(member->host))
    throw user_error("--id {0}: replica {0} lives on {1}; stop it there", id.value, member->host);
  return id;
}

CommandResult stop(const GlobalOptions& options, const std::vector<std::uint32_t>& ids) {
  const ClusterDir cluster = open_cluster(options.cluster());
  std::set<ReplicaId> only;
  for (const std::uint32_t id : ids) only.insert(stoppable_replica(cluster, ReplicaId(id)));
  const auto [stopped, killed, hidden] =
      stop_replicas(cluster, only, options.timeout_s ? std::optional(options.timeout_or(0)) : std::nullopt);
  if (!hidden.empty()) warn("{}", describe_hidden(hidden));

  Lines text;
  if (!stopped.empty()) {
    text.add("stopped {}{}", only.empty() ? plural(stopped.size(), "replica") : named_replicas(stopped),
             killed == 0 ? "" : fmt::format("; {} had to be killed", killed));
  }
  for (const ReplicaId id : only) {
    if (!stopped.contains(id) && !hidden.contains(id)) text.add("replica {} was not running", id.value);
  }
  if (only.empty() && stopped.empty() && hidden.empty()) text.add("nothing was running");
  return {{{"stopped", stopped.size()}, {"killed", killed}}, text, hidden.empty() ? kDone : kUserError};
}

}  // namespace

void add_stop_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("stop", "stop the cluster's replicas on this machine cleanly");
  const auto ids = std::make_shared<std::vector<std::uint32_t>>();
  command.add_option("--id", *ids, "stop only this replica; repeat it for several").comma_separated();
  command.needs(kRunningGroup).runs([&options, ids] { return stop(options, *ids); });
}

}  // namespace breakwater::cli
