// init: creates the keys and cluster.toml.
#include <fmt/format.h>
#include <algorithm>
#include <iostream>
#include <memory>

#include "app/admin/init.hpp"
#include "app/admin/process/hosts.hpp"
#include "app/admin/reconfig/key_request.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/output.hpp"
#include "core/text/plural.hpp"
#include "sdk/config/cluster_dir.hpp"
#include "sdk/engines.hpp"

namespace breakwater::cli {

namespace {

// The steps of "Installing a group" in docs/operations.md, with this cluster's names and ports.
void print_steps_for_hosts(const ClusterDir& cluster) {
  const std::string install = "    install -o breakwater -g breakwater ";
  std::cout << "\nInstall the package on every host. Then, as root:\n";
  for (const auto& [id, member] : cluster.config.replicas) {
    const std::string data_dir = fmt::format("replica-{}", id.value);
    std::cout << "\n  on " << member.host << ": open TCP port " << member.replica_port << " to the other replicas, and "
              << member.client_port << " to clients.\n  Copy cluster.toml and " << data_dir << "/ there, and run:\n"
              << install << "-m 0640 cluster.toml /var/lib/breakwater/\n"
              << "    cp -r " << data_dir << " /var/lib/breakwater/\n"
              << "    chown -R breakwater: /var/lib/breakwater/" << data_dir << "\n"
              << "    systemctl enable --now breakwater-replica@" << id.value << "\n";
  }
  std::cout << "\nThen delete the directories replica-* here: a second copy must never start.\n"
            << "Keep clients/operator/ off the replicas' hosts.\n"
            << "next: " << command_for(cluster.dir, "status --wait") << "\n";
}

void print_steps_after_requests(const ClusterDir& cluster) {
  for (const auto& [id, member] : cluster.config.replicas) {
    std::cout << fmt::format("  replica {} on {}, ports {} and {}, has the keys of fingerprint {}\n", id.value,
                             member.host, member.replica_port, member.client_port, fingerprint(member.keys()));
  }
  std::cout << "Compare the fingerprints with the hosts' owners. Then copy cluster.toml to each host, and start its "
               "replica.\nnext: "
            << command_for(cluster.dir, "status --wait") << "\n";
}

}  // namespace

std::vector<Option> add_init_options(Subcommand command, InitArguments& a) {
  std::string sizes;
  for (const EngineDescriptor* engine : engines()) {
    sizes += fmt::format("{}{}: {} when not given, {}", sizes.empty() ? "" : "; ", engine->name, engine->min_replicas,
                         engine->size_hint);
  }
  const Option replicas = command.add_option("--replicas", a.replicas, fmt::format("how many replicas ({})", sizes));
  command.add_option("--engine", a.engine, engine_names("")).show_default(std::string(default_engine().name));
  const Option base_port =
      command.add_option("--base-port", a.base_port, "the first port (default: any free ports)").range(1, 65535);
  const Option hosts =
      command.add_option("--hosts", a.hosts, "one host for all replicas, or one for each").comma_separated();
  command.add_option("--desks", a.desks, "how many booking clients to create, named desk-1 to desk-N")
      .range(1, 10000)
      .show_default(std::to_string(kDefaultDesks));
  command.add_flag("--fault-injection", a.fault_injection, "allow Byzantine replicas, for experiments");
  return {replicas, base_port, hosts};
}

void add_init_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("init", "create a cluster directory, with keys and cluster.toml");
  const auto a = std::make_shared<InitArguments>();
  a->service = options.program.service;
  const std::vector<Option> placement = add_init_options(command, *a);
  const auto requests = std::make_shared<std::vector<std::string>>();
  const Option request = command.add_option(
      "--request", *requests,
      "a host's file from 'group request --new'; give one for each replica, and no replica's key is made here");
  for (const Option other : placement) request.excludes(other);
  command.runs([&options, a, requests] {
    a->members = read_founding_requests(*requests);
    const ClusterConfig made = init_cluster(options.cluster(), *a);
    const std::size_t replicas = made.replicas.size(), desks = made.clients.size() - 1;  // without the operator
    if (options.json) {
      print_json({{"dir", options.cluster().string()}, {"replicas", replicas}, {"desks", desks}});
    } else {
      std::cout << "made " << options.cluster().string() << ": " << made.engine << ", " << plural(replicas, "replica")
                << ", operator and " << plural(desks, "desk") << "\n";
      const auto is_here = [](const auto& member) { return is_known_to_be_local(member.second.host); };
      if (!requests->empty()) print_steps_after_requests({options.cluster(), made});
      else if (std::ranges::all_of(made.replicas, is_here))
        std::cout << "next: " << command_for(options.cluster(), "start --detach") << "\n";
      else print_steps_for_hosts({options.cluster(), made});
    }
    return kDone;
  });
}

}  // namespace breakwater::cli
