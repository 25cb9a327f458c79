// replica: runs one replica in the foreground.
#include <memory>

#include "cli/commands.hpp"
#include "node/replica_process.hpp"

namespace breakwater::cli {

void add_replica_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("replica", "run one replica in the foreground, logging to stderr");
  const auto id = std::make_shared<std::uint32_t>(0);
  const auto byzantine = std::make_shared<std::string>();
  command.add_option("--id", *id, "which replica").required();
  command.add_option("--byzantine", *byzantine, "STRATEGY[:key=value,...]: make this replica lie");
  command.runs([&options, id, byzantine] {
    ReplicaOptions replica{options.harbor(), ReplicaId(*id), std::nullopt, kSystemClocks};
    if (!byzantine->empty()) replica.byzantine = *byzantine;
    const auto code = run_replica(replica);
    if (!code) throw UserError(code.error().message);
    return *code;
  });
}

}  // namespace breakwater::cli
