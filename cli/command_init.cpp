// init: creates the keys and cluster.toml.
#include <iostream>
#include <memory>

#include "cli/commands.hpp"
#include "cli/output.hpp"
#include "harbor/harbor.hpp"
#include "harbor/init_harbor.hpp"

namespace breakwater::cli {

void add_init_options(Subcommand command, InitArguments& a) {
  std::string sizes, names;
  for (const EngineKind& kind : kEngineKinds) {
    sizes += (sizes.empty() ? "" : "; ") + std::string(kind.name) + ": " + std::to_string(kind.default_replicas) +
             " when not given, " + std::string(kind.sizes);
    names += (names.empty() ? "" : " or ") + std::string(kind.name);
  }
  command.add_option("--replicas", a.replicas, "how many replicas (" + sizes + ")");
  command.add_option("--engine", a.engine, names).show_default("pbft");
  command.add_option("--base-port", a.base_port, "the first port (default: any free ports)").range(1, 65535);
  command.add_option("--hosts", a.hosts, "one host for all replicas, or one for each").comma_separated();
  command.add_option("--desks", a.desks, "booking desks: clients desk-1 to desk-N")
      .range(1, 10000)
      .show_default(std::to_string(kDefaultDesks));
  command.add_flag("--fault-injection", a.fault_injection, "allow Byzantine replicas, for experiments");
}

void add_init_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("init", "create a harbor: keys and cluster.toml");
  const auto a = std::make_shared<InitArguments>();
  add_init_options(command, *a);
  command.runs([&options, a] {
    const ClusterConfig made = init_harbor(options.harbor(), *a);
    const std::size_t replicas = made.replicas.size(), desks = made.clients.size() - 1;  // without the operator
    if (options.json) {
      print_json({{"harbor", options.harbor().string()}, {"replicas", replicas}, {"desks", desks}});
    } else {
      std::cout << "made " << options.harbor().string() << ": " << made.engine << ", " << replicas
                << " replicas, operator and " << desks
                << " desks\nnext: " << command_for(options.harbor(), "start --detach") << "\n";
    }
    return kDone;
  });
}

}  // namespace breakwater::cli
