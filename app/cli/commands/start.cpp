// start: starts every local replica of the cluster that is not running.
#include <fmt/format.h>
#include <iostream>
#include <memory>
#include <thread>

#include "app/admin/file_lock.hpp"
#include "app/admin/init.hpp"
#include "app/admin/interrupts.hpp"
#include "app/admin/process/start.hpp"
#include "app/admin/stores/supported_lmdb.hpp"
#include "app/cli/commands/commands.hpp"
#include "app/cli/output/output.hpp"
#include "app/node/engines/engine_adapter.hpp"
#include "sdk/client/client_proxy.hpp"

namespace breakwater::cli {

namespace {

struct StartArguments {
  InitArguments init;
  bool detach = false;
  std::vector<std::string> byzantine;
};

// Parses items such as "0=equivocate:from=20", which makes replica 0 lie. Runs before anything is started.
std::map<ReplicaId, std::string> parse_byzantine(const ClusterDir& cluster, const std::vector<std::string>& given) {
  std::map<ReplicaId, std::string> out;
  for (const std::string& item : given) {
    const std::size_t equals = item.find('=');
    const std::string id_text = item.substr(0, equals);
    if (equals == std::string::npos || id_text.empty() || id_text.size() > 4 ||
        id_text.find_first_not_of("0123456789") != std::string::npos) {
      throw UserError(fmt::format("--byzantine '{}': write it as ID=STRATEGY[:key=value,...]", item));
    }
    const ReplicaId id(static_cast<std::uint32_t>(std::stoul(id_text)));
    if (!cluster.config.replicas.contains(id)) {
      throw UserError(fmt::format("--byzantine '{}': this cluster has replicas {}", item, ids_of(cluster.config)));
    }
    const auto strategy = parse_strategy(cluster.config, item.substr(equals + 1));
    if (!strategy) throw UserError("--byzantine: " + strategy.error());
    if (!cluster.config.fault_injection) {
      throw UserError(
          fmt::format("--byzantine needs fault_injection = true in {}; make such a cluster with 'breakwater init "
                      "--fault-injection'",
                      cluster.cluster_file().string()));
    }
    if (!out.emplace(id, item.substr(equals + 1)).second)
      throw UserError(fmt::format("--byzantine names replica {} twice", id_text));
  }
  return out;
}

// Throws UserError if the options contradict the existing cluster, which `start` never changes.
void expect_matching_options(const ClusterDir& cluster, const InitArguments& wanted) {
  const std::string options = conflicting_options(wanted, cluster.config);
  if (options.empty()) return;
  throw UserError(
      fmt::format("{} exists already (a {} group of {}), and start cannot change its {}; leave that out, or name a new "
                  "directory with --dir",
                  cluster.dir.string(), cluster.config.engine, cluster.config.replicas.size(), options));
}

int start(const GlobalOptions& options, const StartArguments& arguments) {
  expect_supported_lmdb();
  if (!std::filesystem::exists(options.cluster() / "cluster.toml")) {
    if (!arguments.byzantine.empty() && !arguments.init.fault_injection) {
      throw UserError("--byzantine needs a cluster with fault injection: add --fault-injection to create one");
    }
    try {
      init_cluster(options.cluster(), arguments.init);
    } catch (const UserError&) {
      if (!std::filesystem::exists(options.cluster() / "cluster.toml")) throw;  // if it exists, another `start` won
    }
  }
  const ClusterDir cluster = open_cluster(options.cluster());
  expect_matching_options(cluster, arguments.init);
  const std::map<ReplicaId, std::string> byzantine = parse_byzantine(cluster, arguments.byzantine);
  catch_interrupts();
  FileLock lock(cluster.dir / "start.lock");  // two commands would each start some replicas, and miss the rest
  const auto deadline = ClientProxy::Clock::now() + options.timeout_or(30);
  while (!lock.take() && !was_interrupted()) {
    if (ClientProxy::Clock::now() >= deadline)
      throw UserError("another 'breakwater start' of this cluster is still running");
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  StartedReplicas started(cluster, byzantine);
  std::vector<std::string> exit_messages;
  const bool ready =
      wait_for_quorum(cluster, started, options.timeout_or(30 + seconds_to_read_stores(cluster)), exit_messages);
  if (ready) wait_for_remaining_replicas(cluster, started, exit_messages);
  lock.release();
  for (const ReplicaId id : started.reap_exited()) exit_messages.push_back(started.describe_exit(id));
  for (const std::string& message : exit_messages) std::cerr << "breakwater: " << message << "\n";
  if (!ready) {
    if (!arguments.detach || was_interrupted()) started.stop();
    if (was_interrupted()) {
      std::cerr << "breakwater: interrupted before a quorum answered; the started replicas were stopped\n";
      return kUnknown;
    }
    std::cerr << "breakwater: no quorum answered in time; " << started.advice() << "\n";
    return kUnknown;
  }
  if (options.json) {
    print_json({{"ready", true}, {"started", started.count()}, {"dir", cluster.dir.string()}});
  } else {
    std::cout << "ready" << std::endl;
  }
  if (arguments.detach) return exit_messages.empty() ? kDone : kUserError;
  // If the reader of "ready" is gone, nobody else would stop the replicas.
  for (std::uint64_t round = 0; !was_interrupted() && std::cout; ++round) {
    for (const ReplicaId id : started.reap_exited()) std::cerr << "breakwater: " << started.describe_exit(id) << "\n";
    if (started.count() == 0) started.adopt_restarted();
    if (started.count() == 0) return started.has_failure() ? kUserError : kDone;
    if (round % 10 == 0) started.adopt_restarted();  // this reads all of /proc
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  started.adopt_restarted();
  started.stop();
  return std::cout ? kDone : kUnknown;
}

}  // namespace

void add_start_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command =
      app.add_subcommand("start", "start the replicas of this machine; create the cluster directory if needed");
  const auto a = std::make_shared<StartArguments>();
  a->init.service = options.program.service;
  add_init_options(command, a->init);
  command.add_flag("--detach", a->detach, "leave the replicas in the background, and return when a quorum answers");
  command
      .add_option("--byzantine", a->byzantine,
                  "ID=STRATEGY[:key=value,...]: make this replica lie, for example 0=equivocate; docs/threat-model.md "
                  "lists the strategies")
      .one_value_each_time();
  command.runs([&options, a] { return start(options, *a); });
}

}  // namespace breakwater::cli
