// stop: stops every local replica of the cluster, however it was started.
#include <iostream>

#include "app/admin/process/stop.hpp"
#include "app/cli/commands/commands.hpp"
#include "app/cli/output/output.hpp"

namespace breakwater::cli {

namespace {

int stop(const GlobalOptions& options) {
  const auto [stopped, killed, hidden] = stop_replicas(open_cluster(options.cluster()), options.timeout_or(30));
  if (!hidden.empty()) {
    std::cerr << "breakwater: something listens on the ports of replicas ";
    for (const ReplicaId id : hidden) std::cerr << id.value << ", ";
    std::cerr << "whose processes are not visible from here; stop them where they were started\n";
  }
  if (options.json) {
    print_json({{"stopped", stopped}, {"killed", killed}});
  } else if (stopped == 0) {
    if (hidden.empty()) std::cout << "nothing was running\n";
  } else {
    std::cout << "stopped " << stopped << " replicas";
    if (killed > 0) std::cout << ", " << killed << " of them by force";
    std::cout << "\n";
  }
  return hidden.empty() ? kDone : kUserError;
}

}  // namespace

void add_stop_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("stop", "stop the cluster's replicas on this machine cleanly");
  command.runs([&options] { return stop(options); });
}

}  // namespace breakwater::cli
