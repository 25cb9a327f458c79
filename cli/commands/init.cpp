// init: creates the keys and cluster.toml.
#include <fmt/format.h>
#include <algorithm>
#include <array>
#include <iostream>
#include <memory>
#include <thread>

#include "admin/init.hpp"
#include "admin/interrupts.hpp"
#include "admin/process/hosts.hpp"
#include "admin/reconfig/key_request.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/output.hpp"
#include "core/text/plural.hpp"
#include "sdk/config/cluster_dir.hpp"
#include "sdk/engines.hpp"

namespace breakwater::cli {

namespace {

// The keys were made here, so each host needs its directory.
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
  std::cout << "Compare the fingerprints with the hosts' owners. Then copy cluster.toml to each host.\nnext: "
            << command_for(cluster.dir, "status --wait") << "\n";
}

struct InitOptions : InitArguments {
  std::vector<std::string> requests;
  std::string publish;
  bool if_missing = false;
};

ClusterConfig form_group(const std::filesystem::path& dir, InitOptions& a) {
  if (std::filesystem::exists(a.publish))
    throw UserError(a.publish + " belongs to a group already; give or restore its --dir, and add --if-missing");
  for (const std::string& file : a.requests) {
    if (!a.if_missing || std::filesystem::exists(file)) continue;
    std::cerr << "breakwater: waiting for " << file << "\n";
    catch_interrupts();
    while (!std::filesystem::exists(file) && !was_interrupted())
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  a.members = read_founding_requests(a.requests);
  return init_cluster(dir, static_cast<const InitArguments&>(a));
}

// Whether the group has ever had the keys of that request, at its address.
bool was_granted(const std::string& request, const ClusterDir& cluster) {
  const auto has_had = [chain = cluster.config.chain()](const Member& asked) {
    return std::ranges::any_of(chain.entries(), [&](const ChainEntry& entry) {
      const Member* const member = entry.configuration.member(asked.id);
      return member != nullptr && member->keys() == asked.keys() && member->host == asked.host &&
             member->replica_port == asked.replica_port;
    });
  };
  return std::ranges::any_of(std::array<std::string, 2>{kNewCluster, cluster.id()}, [&](const std::string& group) {
    try {
      return has_had(read_member_request(request, group));
    } catch (const UserError&) {
      return false;
    }
  });
}

// A container repeats its command for ever, also after the group has changed. So a difference is only a warning.
ClusterConfig keep_group(const std::filesystem::path& dir, const InitOptions& a) {
  const ClusterDir cluster = open_cluster(dir);
  std::string unused = conflicting_options(a, cluster.config);
  for (const std::string& file : a.requests) {
    if (!was_granted(file, cluster)) unused += fmt::format("{}--request {}", unused.empty() ? "" : ", ", file);
  }
  if (!unused.empty())
    std::cerr << fmt::format(
        "breakwater: the cluster exists already, so this is not used: {}; see 'breakwater group change', or name a new "
        "--dir\n",
        unused);
  return cluster.config;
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
      command.add_option("--hosts", a.hosts, "HOST[:PORT]: one for all replicas, or one for each").comma_separated();
  command.add_option("--desks", a.desks, "how many booking clients to create, named desk-1 to desk-N")
      .range(1, 10000)
      .show_default(std::to_string(kDefaultDesks));
  command.add_flag("--fault-injection", a.fault_injection, "allow Byzantine replicas, for experiments");
  return {replicas, base_port, hosts};
}

void add_init_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("init", "create a cluster directory, with keys and cluster.toml");
  const auto a = std::make_shared<InitOptions>();
  a->service = options.program.service;
  const std::vector<Option> placement = add_init_options(command, *a);
  const Option request = command.add_option("--request", a->requests, "each replica's request file");
  for (const Option other : placement) request.excludes(other);
  command.add_flag("--if-missing", a->if_missing, "keep a cluster that exists; otherwise wait for the request files");
  command.add_option("--publish", a->publish, "also write cluster.toml to this file, for 'replica --cluster-file'");
  command.runs([&options, a] {
    const bool keeps = a->if_missing && exists(options.cluster() / "cluster.toml");
    const ClusterConfig made = keeps ? keep_group(options.cluster(), *a) : form_group(options.cluster(), *a);
    if (!a->publish.empty()) or_throw(save_cluster_config(a->publish, made));
    const std::size_t replicas = made.replicas.size(), desks = made.clients.size() - 1;  // without the operator
    if (options.json) {
      print_json({{"dir", options.cluster().string()}, {"replicas", replicas}, {"desks", desks}});
    } else if (keeps) {
      std::cout << "kept the cluster in " << options.cluster().string() << "\n";
    } else {
      std::cout << "made " << options.cluster().string() << ": " << made.engine << ", " << plural(replicas, "replica")
                << ", operator and " << plural(desks, "desk") << "\n";
      const auto is_here = [](const auto& member) { return is_known_to_be_local(member.second.host); };
      if (!a->requests.empty()) print_steps_after_requests({options.cluster(), made});
      else if (std::ranges::all_of(made.replicas, is_here))
        std::cout << "next: " << command_for(options.cluster(), "start --detach") << "\n";
      else print_steps_for_hosts({options.cluster(), made});
    }
    return kDone;
  });
}

}  // namespace breakwater::cli
