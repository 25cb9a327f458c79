// stop: stops the local replicas of the cluster, however they were started.
#include <fmt/format.h>
#include <iostream>
#include <memory>

#include "admin/process/hosts.hpp"
#include "admin/process/process.hpp"
#include "admin/process/stop.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/output.hpp"
#include "core/text/named_replicas.hpp"
#include "core/text/plural.hpp"

namespace breakwater::cli {

namespace {

// A learner or a former member has a directory here too.
ReplicaId stoppable_replica(const ClusterDir& cluster, ReplicaId id) {
  if (!cluster.data_dir_ids().contains(id))
    throw UserError(fmt::format("--id {}: this cluster has replicas {}", id.value, ids_of(cluster.config)));
  const Member* const member = cluster.config.member(id);
  if (member != nullptr && !is_running(cluster, id) && !is_local(member->host))
    throw UserError(fmt::format("--id {0}: replica {0} lives on {1}; stop it there", id.value, member->host));
  return id;
}

int stop(const GlobalOptions& options, const std::vector<std::uint32_t>& ids) {
  const ClusterDir cluster = open_cluster(options.cluster());
  std::set<ReplicaId> only;
  for (const std::uint32_t id : ids) only.insert(stoppable_replica(cluster, ReplicaId(id)));
  const auto [stopped, killed, hidden] =
      stop_replicas(cluster, only, options.timeout_s ? std::optional(options.timeout_or(0)) : std::nullopt);
  if (!hidden.empty()) std::cerr << "breakwater: " << describe_hidden(hidden) << "\n";
  const int exit_code = hidden.empty() ? kDone : kUserError;
  if (options.json) {
    print_json({{"stopped", stopped.size()}, {"killed", killed}});
    return exit_code;
  }
  if (!stopped.empty()) {
    std::cout << "stopped " << (only.empty() ? plural(stopped.size(), "replica") : named_replicas(stopped))
              << (killed == 0 ? "" : fmt::format("; {} had to be killed", killed)) << "\n";
  }
  for (const ReplicaId id : only) {
    if (!stopped.contains(id) && !hidden.contains(id)) std::cout << "replica " << id.value << " was not running\n";
  }
  if (only.empty() && stopped.empty() && hidden.empty()) std::cout << "nothing was running\n";
  return exit_code;
}

}  // namespace

void add_stop_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("stop", "stop the cluster's replicas on this machine cleanly");
  const auto ids = std::make_shared<std::vector<std::uint32_t>>();
  command.add_option("--id", *ids, "stop only this replica; repeat it for several").comma_separated();
  command.runs([&options, ids] { return stop(options, *ids); });
}

}  // namespace breakwater::cli
