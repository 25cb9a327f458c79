// fault: lists the strategies with which a replica can lie, and makes running replicas start or stop playing them.
#include <fmt/ranges.h>

#include "admin/health/diagnosis.hpp"
#include "admin/health/group_status.hpp"
#include "admin/stores/store_files.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/group_output.hpp"
#include "cli/replica_arguments.hpp"
#include "core/text/named_replicas.hpp"
#include "lab/adversary/script/embedded_files.hpp"
#include "lab/live/fault_commands.hpp"
#include "lab/plugins.hpp"
#include "node/events/event.hpp"

namespace breakwater::cli {

namespace {

// With --dir, it lists only the strategies that this cluster's engine has.
int list_strategies(const GlobalOptions& options) {
  const bool has_cluster = !options.dirs.empty();
  const std::string engine = has_cluster ? open_cluster(options.cluster()).config.engine : "";
  Json strategies = Json::array();
  Lines text("{:<22}{:<12}what the replica does", "strategy", "engines");
  for (const adversary::StrategyEntry& s : adversary::strategy_descriptions()) {
    const std::vector<std::string_view> names = adversary::engines_with_strategy(s.name);
    if (has_cluster && std::ranges::count(names, engine) == 0) continue;
    strategies.push_back({{"name", s.name}, {"summary", s.summary}, {"option", or_null(s.option)}, {"engines", names}});
    text.add("{:<22}{:<12}{}", s.name, fmt::format("{} ", fmt::join(names, ", ")), s.summary);
    if (!s.option.empty()) text.add("{:<34}option: {}", "", s.option);
  }

  const std::vector<std::string_view> scripts =
      std::views::keys(shipped_script_files()) | std::ranges::to<std::vector>();
  text.add("{:<22}{:<12}{}", "script:file=F.lua", "all",
           "does what a Lua script of your own says (docs/use/scripts.md)");
  text.add("{:<34}built in: {}", "", fmt::join(scripts, ", "));
  text.add(
      "\nEach also takes from=SLOT, and then begins at that slot. In a cluster that was made with --fault-injection:");
  text.add("\n  breakwater fault set primary=equivocate\n  breakwater fault clear\n  breakwater fault reset");
  options.printer().print({{{"strategies", strategies}, {"scripts", scripts}}, text});
  return kDone;
}

// Warns if the group has more faulty replicas than it tolerates, now that replica `id` has been told to lie.
void warn_beyond_fault_bound(ClusterDir cluster, ReplicaId id) {
  constexpr std::chrono::seconds kTimeout{2};
  GroupStatus group = ask_and_follow_group(cluster, kTimeout, false);
  const HealthCheck check = HealthChecker().check(cluster, std::move(group), kTimeout);
  const Diagnosis diagnosis = diagnose(check);
  const Quorums quorums = cluster.quorums();
  std::set<ReplicaId> faulty{id};
  for (const ReplicaId other : quorums.ids()) {
    const auto report = check.group.reports.find(other);
    if (diagnosis.distrusted.contains(other) || report == check.group.reports.end() ||
        report->second.cut_off.size() > quorums.f)
      faulty.insert(other);
  }

  const bool may_fork = diagnosis.verdict == Diagnosis::Verdict::compromised;
  if (!may_fork && faulty.size() <= quorums.n - quorums.live_quorum()) return;
  warn(
      "warning: {} {} now faulty (lying, convicted, down or cut off), so the group may stop{} ({}); "
      "to start afresh, run: {}",
      named_replicas(faulty), faulty.size() == 1 ? "is" : "are", may_fork ? " or fork" : "",
      cluster.config.descriptor().survives(quorums), command_for(cluster.dir, "fault reset"));
}

int reset_cluster(const GlobalOptions& options) {
  expect_fault_injection(open_cluster_for_faults(options.cluster()), "'fault reset'");
  continue_in_child_process();  // the reset audits the stores, which running replicas may change meanwhile
  return as_operator(options, "", [&](OperatorSession& session) {
    const std::set<ReplicaId> pardoned = reset_faults(session, options.program);
    const Configuration& now = session.cluster().config;
    Lines text;
    if (!pardoned.empty()) text.add("pardoned {}", named_replicas(pardoned));
    text.add("the cluster is reset, and has kept its bookings; replica {} leads", now.first.value);
    options.printer().print(
        {{{"outcome", "reset"}, {"configuration", now.number}, {"pardoned", events::numbers_of(pardoned)}}, text});
  });
}

// Implements `fault set` and `fault clear`. An empty `a.replica` means all running replicas, and an empty `a.strategy`
// makes them stop lying.
CommandResult change_strategy(const GlobalOptions& options, const ByzantineWords& a) {
  const ClusterDir cluster = open_cluster_for_faults(options.cluster());
  std::set<ReplicaId> ids;
  for (const auto& [id, member] : cluster.config.replicas) {
    if (!member.is_vacant() && process_of(cluster, member) != ReplicaProcess::gone) ids.insert(id);
  }
  if (!a.replica.empty()) {
    const std::optional<ReplicaId> named = find_replica(cluster, a.replica, options.timeout_or(10));
    if (!named)
      throw user_error("there is no replica '{}'; name one of {}, or write primary", a.replica, ids_of(cluster.config));
    ids = {*named};
  }

  // "none" is no strategy.
  const std::string loaded =
      a.strategy.empty() ? "" : or_throw(adversary::load_strategy(a.strategy, cluster.config)).full_text();
  std::vector<fault::SetStrategy> strategies;
  strategies.reserve(ids.size());
  for (const ReplicaId id : ids) strategies.push_back(fault::SetStrategy::of(id, loaded));
  const std::set<ReplicaId> unconfirmed = set_strategies(cluster, strategies, options.timeout_or(10));
  if (!a.strategy.empty()) {
    const ReplicaId named = *ids.begin();  // a strategy always comes with one replica
    expect_scripts_to_run(cluster, {{named, loaded}});
    warn_beyond_fault_bound(cluster, named);
  }
  std::erase_if(ids, [&](ReplicaId id) { return unconfirmed.contains(id); });

  Lines text;
  if (!ids.empty() && !a.strategy.empty()) {
    text.add("{} now plays '{}', until it restarts or you run: {}", named_replicas(ids), a.strategy,
             command_for(cluster.dir, fmt::format("fault clear {}", ids.begin()->value)));
  } else if (!ids.empty()) {
    text.add("{} {} the protocol. A replica that was only slow or silent counts as correct again.", named_replicas(ids),
             ids.size() == 1 ? "follows" : "follow");
    text.add("A former liar counts as faulty, and keeps any conviction, until you run: {}",
             command_for(cluster.dir, "fault reset"));
  }
  return {.json = {{"strategy", or_null(a.strategy)},
                   {"confirmed", events::numbers_of(ids)},
                   {"unconfirmed", events::numbers_of(unconfirmed)}},
          .text = text,
          .gaps = unconfirmed_by(unconfirmed, cluster)};
}

ByzantineWords read_byzantine(const std::string& text) {
  ByzantineWords words = split_byzantine(text);
  if (words.replica.empty() || words.strategy.empty())
    throw user_error("'{}' lacks a replica or a strategy; write {}, such as primary=equivocate", text, kByzantineForm);
  return words;
}

}  // namespace

void describe_fault_command(Subcommand command, const GlobalOptions& options) {
  command.needs(kRunningGroup).has_help("make a running replica lie, or stop lying (fault injection)");
  command.needs_subcommand();
  command.add_subcommand("list", "explain the strategies with which a replica can lie").needs({}).runs([&options] {
    return list_strategies(options);
  });
  const auto word = std::make_shared<std::string>();

  Subcommand set = command.add_subcommand("set", "make a running replica play a strategy, without a restart");
  set.add_option("liar", *word,
                 fmt::format("{}, such as 0=silent; the ID 'primary' or 'leader' means the replica that leads now; "
                             "'fault list' explains the strategies",
                             kByzantineForm))
      .required();
  set.runs([&options, word] { return change_strategy(options, read_byzantine(*word)); });

  Subcommand clear = command.add_subcommand("clear", "make a running replica follow the protocol again");
  clear.add_option("id", *word, "the replica's id, or 'primary' or 'leader' (default: all that run)");
  clear.runs([&options, word] { return change_strategy(options, {*word, ""}); });

  command
      .add_subcommand(
          "reset",
          "end all lies, heal the links, start stopped replicas, and pardon convicted replicas; the bookings stay")
      .runs([&options] { return reset_cluster(options); });
}

}  // namespace breakwater::cli
