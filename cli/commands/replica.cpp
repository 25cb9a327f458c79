// replica: runs one replica in the foreground.
#include <sys/prctl.h>

#include <cerrno>
#include <iostream>

#include "admin/progress_screen.hpp"
#include "admin/reconfig/client_change.hpp"
#include "admin/reconfig/first_start.hpp"
#include "admin/stores/store_files.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/group_output.hpp"
#include "cli/replica_arguments.hpp"
#include "lab/plugins.hpp"
#include "node/os/signals.hpp"
#include "node/replica_process.hpp"
#include "sdk/config/cluster_config.hpp"
#include "sdk/config/key_files.hpp"
#include "store/files/durable_tree.hpp"

namespace breakwater::cli {

namespace {

struct ReplicaArguments {
  std::optional<std::uint32_t> id;
  std::string byzantine, as;
  std::optional<std::string> listen;
  bool learn = false, controlled = false, runs_null = false, is_first_start = false;
  FirstStartOptions first_start;
};

// A learner that is no member connects to the group as a client with the role reader. Returns that client's keys. If
// this machine has no reader's key but an operator's, it adds a new reader to the group first.
SecretKeys reader_keys(const GlobalOptions& options, std::string name) {
  if (name.empty())
    name = local_client_name(options.cluster(), open_cluster(options.cluster()).config.clients, ClientRole::reader)
               .value_or("");
  if (name.empty()) {
    name = "learner-" + to_hex(random_bytes(3));
    const ClusterDir cluster = open_cluster(options.cluster());
    try {
      OperatorSession session(cluster, operator_name(cluster, ""), options.timeout_or(30), std::cerr);
      add_client(session, name, ClientRole::reader, "");
    } catch (const std::runtime_error& failure) {  // GroupCommandError or UserError
      throw user_error(
          "a learner needs the key of a reader, from 'breakwater client add NAME --role reader', and none "
          "could be added: {}",
          failure.what());
    }
    warn("added the reader {} for this learner", name);
  }

  const ClusterDir cluster = open_cluster(options.cluster());
  const SecretKeys keys = keys_of_client(cluster, name);
  if (cluster.config.client_named(name)->second.role != ClientRole::reader)
    throw user_error("--as {}: a learner needs a client with the role reader; see 'breakwater client add'", name);
  return keys;
}

std::string host_to_listen_on(const ReplicaArguments& a) {
  const char* const variable = std::getenv("BREAKWATER_LISTEN");
  std::string host = a.listen.value_or(variable == nullptr ? "" : variable);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if ((!a.listen && host.empty()) || host == "*" || is_host(host)) return host;
  throw user_error("{} '{}': give an address or a name of this machine, without a port, or '*' for all",
                   a.listen ? "--listen" : "BREAKWATER_LISTEN", host);
}

std::string own_strategy(const std::string& byzantine, ReplicaId self) {
  const ByzantineReplica named = parse_byzantine(byzantine);
  if (named.id == self) return named.strategy;
  throw user_error("--byzantine '{}': this command runs replica {}; name that one", byzantine, self.value);
}

void prepare_learner(const GlobalOptions& options, const ReplicaArguments& a, ReplicaOptions& replica) {
  const ClusterDir cluster = open_cluster(options.cluster());
  const KeyFiles files(cluster.replica_dir(replica.id));
  const bool has_asked_to_join = !files.spares().empty();  // `group request` has made keys for it
  if (files.current() || (cluster.config.member(replica.id) != nullptr && !has_asked_to_join))
    throw user_error("--id {} belongs to a member; give the learner another id", replica.id.value);
  if (!has_asked_to_join && a.listen) throw UserError("a learner opens no port; leave --listen out");
  if (has_asked_to_join && !a.as.empty())
    throw user_error("replica {} has asked to join, and learns with its own keys; leave --as out", replica.id.value);

  if (!has_asked_to_join) replica.reader = reader_keys(options, a.as);
  create_directories_durably(cluster.replica_dir(replica.id));
}

int run_one(GlobalOptions options, const ReplicaArguments& a) {
  if constexpr (kHasLab) {
    if (a.runs_null) options.program = null_program();
  }
  ::prctl(PR_SET_NAME, program_invocation_short_name);  // started as /proc/self/exe, it would be "exe" in ps and top
  end_silence_watch();
  use_signals_of_daemon();
  const ExitOnStopSignal until_it_runs;
  expect_supported_lmdb();
  if (!a.id && !a.learn) throw UserError("--id is required; it says which replica to run");
  if (!a.learn && !a.as.empty()) throw UserError("--as goes only with --learn");
  if (!a.learn && options.timeout_s)
    throw UserError("a replica waits for its group without a time limit; leave --timeout out");

  ReplicaOptions replica{options.cluster(), ReplicaId(a.id.value_or(kUnnamedLearner)), kSystemClocks, options.program};
  const FaultOptions faults{a.byzantine.empty() ? "" : own_strategy(a.byzantine, replica.id), a.controlled};
  replica.listen = host_to_listen_on(a);
  replica.logs_json = options.wants_json;
  if (a.learn) prepare_learner(options, a, replica);
  if (a.is_first_start) prepare_first_start(replica, a.first_start);
  options.cluster();  // --first-start has only now got cluster.toml; this throws if its service is wrong
  if constexpr (kHasLab) prepare_fault_injection(replica, faults);
  return run_replica(replica);
}

}  // namespace

void add_replica_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command =
      app.add_subcommand("replica", "run one replica in the foreground; it logs to stderr, with --json as JSON");
  const auto a = std::make_shared<ReplicaArguments>();
  command.add_option("--id", a->id, fmt::format("the replica's id (a learner's default: {})", kUnnamedLearner));
  command.add_option(
      "--listen", a->listen,
      "HOST: listen on this address, even if the others use another one; '*' for all interfaces (default: "
      "$BREAKWATER_LISTEN, or its address in cluster.toml)");

  const Option learn =
      command.add_flag("--learn", a->learn, "run a learner, which verifies and executes the log, but does not vote");
  const Option first =
      command.add_flag("--first-start", a->is_first_start,
                       "if the replica has no keys and no store yet, make them, and write a request to join the group");
  first.excludes(learn);
  auto& [host, cluster_file, request_file] = a->first_start;
  if (const char* const variable = std::getenv("BREAKWATER_HOST")) host = variable;
  command
      .add_option(
          "--host", host,
          "with --first-start: HOST:PORT at which the others can reach this replica (default: $BREAKWATER_HOST)")
      .needs(first);
  command
      .add_option("--cluster-file", cluster_file,
                  "with --first-start: wait until this cluster.toml exists, and update the cluster directory from it")
      .is_input("the group's cluster.toml")
      .needs(first);
  command
      .add_option(
          "--request-file", request_file,
          "with --first-start: where to write the request (default: replica-N.request in the cluster directory)")
      .is_output()
      .needs(first);

  command.add_option("--as", a->as, "the reader whose key a learner uses (default: one whose key is on this machine)");
  command.add_option("--byzantine", a->byzantine, fmt::format("{}: make this replica lie", kByzantineForm)).needs_lab();
  command.add_flag("--controlled", a->controlled, "wait for the faults of 'scenario run --live'").hidden().needs_lab();
  command.add_flag("--null", a->runs_null, "run the service of 'bench --service null'").hidden().needs_lab();
  command.needs(kRunningGroup).runs([&options, a] { return run_one(options, *a); });
}

}  // namespace breakwater::cli
