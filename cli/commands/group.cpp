// group: changes the group's configuration.
#include <fmt/format.h>
#include <iostream>
#include <memory>

#include "admin/reconfig/client_change.hpp"
#include "admin/reconfig/data_dirs.hpp"
#include "admin/reconfig/group_change.hpp"
#include "admin/reconfig/key_request.hpp"
#include "admin/reconfig/resume_file.hpp"
#include "admin/stores/proof_file.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/group_output.hpp"
#include "crypto/hash/digest.hpp"

namespace breakwater::cli {

namespace {

struct GroupArguments {
  ChangeOptions change_options;
  std::string as, file, proposal, host;
  std::uint32_t id = 0;
  bool dry_run = false, is_lost = false, is_new = false;
};

void print_changed(const GlobalOptions& options, const ChangeResult& changed) {
  const Configuration& c = changed.chain_entry.configuration;
  if (options.json) {
    Json json = {{"outcome", "begun"},
                 {"configuration", c.number},
                 {"from", changed.chain_entry.base.value + 1},
                 {"took_ms", changed.took.count()}};
    json.update(configuration_json(c));
    json["voting"] = json["may_be_switched_off"] = Json::array();
    for (const ReplicaId id : changed.voting) json["voting"].push_back(id.value);
    for (const Member& member : changed.left) json["may_be_switched_off"].push_back(member_json(member, "left"));
    return print_json(json);
  }
  std::cout << "configuration " << c.number << " has begun with slot " << changed.chain_entry.base.value + 1;
  if (changed.took.count() > 0) std::cout << ", " << changed.took.count() << " ms after the request";
  std::cout << "; " << changed.voting.size() << " of " << c.replicas.size() << " vote\n";
  for (const Member& member : changed.left)
    std::cout << "replica " << member.id.value << " at " << address_text(member) << " may be switched off\n";
}

int change(const GlobalOptions& options, const GroupArguments& a) {
  ChangeOptions nothing;
  nothing.absent = a.change_options.absent;
  if (a.change_options == nothing)
    throw UserError("name a change, such as --add HOST; see 'breakwater group change --help'");
  return as_operator(options, a.as, [&](OperatorSession& session) {
    const auto on_plan = [&](const PlannedChange& plan) {
      const Configuration& present = session.chain().named(plan.ends)->configuration;
      std::set<ReplicaId> asking;
      for (const std::string& file : a.change_options.requests)
        asking.insert(read_member_request(file, session.cluster().id()).id);
      for (const std::uint32_t id : a.change_options.replace) asking.emplace(id);
      if (!options.json) print_plan(plan, present, asking);
      else if (a.dry_run) print_json({{"outcome", "dry_run"}, {"change", plan_json(plan, present, asking)}});
      return !a.dry_run;
    };
    if (const auto changed = change_group(session, a.change_options, on_plan)) print_changed(options, *changed);
  });
}

void drop(const GlobalOptions& options, OperatorSession& session, const std::optional<PlannedChange>& plan) {
  if (!plan)
    throw refused(fmt::format("no change is under way; configuration {} is in effect",
                              session.chain().latest().configuration.number));
  session.approve(DropPlan{plan->digest()});
  if (session.chain().latest().name != plan->ends) {
    session.save();
    throw refused(fmt::format("it is too late: configuration {} has begun meanwhile; see 'breakwater group show'",
                              session.cluster().config.number));
  }
  stop_newcomers(session.cluster(), *plan);
  forget_change(session.cluster());
  if (options.json) print_json({{"outcome", "cancelled"}});
  else std::cout << "the change is dropped; configuration " << session.cluster().config.number << " goes on\n";
}

// Saves a plan to a file. The group forgets the plan once it takes effect, but a repeated command must report success.
Proposal proposal_named(const std::string& name, const PendingChanges& pending_changes, OperatorSession& session) {
  std::optional<Proposal> open;
  if (pending_changes.plan && short_name(*pending_changes.plan) == name) open = *pending_changes.plan;
  for (const auto& [by, proposal] : pending_changes.approvals) {
    if (short_name(proposal) == name) open = proposal;
  }
  const ResumeFile resume_file(session.cluster().dir / "approval.last", hash("proposal's name", as_bytes(name)));
  if (const auto* plan = open ? std::get_if<PlannedChange>(&*open) : nullptr) {
    Writer out;
    encode(out, *plan);
    resume_file.write(out.bytes());
  }
  if (open) return *open;
  const Bytes saved = resume_file.read();
  Reader in(saved);
  PlannedChange plan = decode_plan(in);
  const std::span<const Reconfiguration> later = session.chain().after(plan.ends);
  if (in.finished() && !later.empty() && later.front().next == plan.next) return plan;
  throw refused(
      fmt::format("no proposal {} is open: it has taken effect, or was dropped; see 'breakwater group show'", name));
}

int approve(const GlobalOptions& options, const GroupArguments& a) {
  return as_operator(options, a.as, [&](OperatorSession& session) {
    const PendingChanges pending_changes = session.expect_agreed_report().pending_changes;
    const Proposal proposal = proposal_named(a.proposal, pending_changes, session);
    if (const auto* dropping = std::get_if<DropPlan>(&proposal)) {
      if (pending_changes.plan && pending_changes.plan->digest() != dropping->plan) throw refused(kSupersededMessage);
      return drop(options, session, pending_changes.plan);
    }
    const auto* const plan = std::get_if<PlannedChange>(&proposal);
    if (plan == nullptr && !options.json) std::cout << "approving: " << describe_with_keys(proposal) << std::endl;
    if (plan == nullptr) return print_client(options, approve_for_client(session, proposal));
    if (!options.json && plan->ends == session.chain().latest().name) print_checked_plan(session, *plan);
    print_changed(options, execute_plan(session, *plan));
    forget_change(session.cluster());
  });
}

void print_request(const GlobalOptions& options, const GroupArguments& a, const Member& made) {
  if (options.json)
    return print_json({{"file", a.file},
                       {"fingerprint", fingerprint(made.keys())},
                       {"member", member_json(made, a.is_new ? "votes" : "learns")}});
  std::cout << a.file << " asks for replica " << a.id << " at " << address_text(made)
            << ", with the keys of fingerprint " << fingerprint(made.keys()) << "\nGive it to an operator, for "
            << (a.is_new ? "'breakwater init --request FILE' or 'breakwater group restore plan'.\n"
                         : "'breakwater group change --request FILE', and start the replica.\n");
}

int request(const GlobalOptions& options, const GroupArguments& a) {
  return run_group_command(options, [&] {
    if (a.is_new) {
      const Member made = prepare_founding_request(options.cluster(), ReplicaId(a.id), a.host);
      write_request(a.file, kNewCluster, made);
      return print_request(options, a, made);
    }
    const ClusterLock lock(options.cluster());
    const ClusterDir cluster = open_cluster(options.cluster());
    const auto of_first_start = weakly_canonical(cluster.replica_dir(ReplicaId(a.id)) += ".request");
    const bool is_of_first_start = weakly_canonical(std::filesystem::absolute(a.file)) == of_first_start;
    if (!is_of_first_start) or_throw(can_write_new_file(a.file));
    const Member made = prepare_request(cluster, ReplicaId(a.id), a.host, a.is_lost);
    write_request(a.file, cluster.id(), made, is_of_first_start);
    print_request(options, a, made);
  });
}

}  // namespace

void add_group_commands(Subcommand app, const GlobalOptions& options) {
  const auto a = std::make_shared<GroupArguments>();
  ChangeOptions& changes = a->change_options;
  Subcommand group = app.add_subcommand("group", "show or change the group's members, engine and settings");
  group.needs_subcommand();
  const auto for_operator = [&](const std::string& name, const std::string& help) {
    Subcommand command = group.add_subcommand(name, help);
    command.add_option("--as", a->as, "the operator (default: one whose key is here)");
    return command;
  };
  const auto add_absent = [&](Subcommand command) {
    command
        .add_option("--absent", changes.absent,
                    "continue without this replica; if it is on another host, it loses its keys")
        .one_value_each_time();
  };
  group.add_subcommand("show", "show all configurations, and the changes that are pending").runs([&options] {
    return show_group(options, false);
  });

  Subcommand command = for_operator("change", "begin the next configuration; all options together are one change");
  command.add_option("--add", changes.add, "HOST[:PORT]: add a replica there").one_value_each_time();
  command.add_option("--remove", changes.remove, "remove the replica with this id").one_value_each_time();
  command.add_option("--move", changes.move, "ID=HOST[:PORT]: give this replica another address").one_value_each_time();
  command.add_option("--request", changes.requests, "a host's request file: adds or replaces that replica")
      .one_value_each_time();
  command.add_option("--set", changes.set, "NAME=VALUE: change a setting under [protocol] in cluster.toml")
      .one_value_each_time();
  command.add_option("--replace", changes.replace, "replace the replica with this id, whose disk is lost")
      .one_value_each_time();
  command.add_option("--rotate", changes.rotate, "give new keys to the replica with this id; it keeps its store")
      .one_value_each_time();
  command.add_option("--pardon", changes.pardon, "end the conviction of the replica with this id")
      .one_value_each_time();
  command.add_option("--engine", changes.engine, "switch to this engine: " + engine_names(""));
  command.add_option("--protocol-version", changes.protocol_version, "switch to a later protocol version")
      .one_of({"latest"});
  add_absent(command);
  command.add_flag("--dry-run", a->dry_run, "only show what the next configuration would be");
  command.runs([&options, a] { return change(options, *a); });

  command = for_operator("lead", "make this replica the primary or leader");
  command.add_option("ID", changes.lead, "the replica's id").required();
  add_absent(command);
  command.runs([&options, a] { return change(options, *a); });

  command = for_operator("approve", "approve what another operator proposed, and carry it out");
  command.add_option("PROPOSAL", a->proposal, "the proposal's name, from 'group show'").required();
  command.runs([&options, a] { return approve(options, *a); });

  for_operator("cancel", "cancel a change that is approved, but not yet in effect").runs([&options, a] {
    return as_operator(options, a->as, [&](OperatorSession& session) {
      drop(options, session, session.expect_agreed_report().pending_changes.plan);
    });
  });

  command = group.add_subcommand("request", "on a host: make keys for a replica, and a request file for an operator");
  command.add_option("FILE", a->file, "the request file to write; it holds no secret").required();
  command.add_option("--id", a->id, "the replica's id").required().range(0, kMaxReplicas - 1);
  const Option host =
      command.add_option("--host", a->host, "HOST[:PORT] of this host (default: where that replica is now)");
  const Option lost = command.add_flag(
      "--lost", a->is_lost,
      "the replica's store is lost or damaged: stop the replica, erase its keys, and move the store aside");
  command.add_flag("--new", a->is_new, "the group does not exist yet; 'init --request' or a restore will create it")
      .needs(host)
      .excludes(lost);
  command.runs([&options, a] { return request(options, *a); });

  add_restore_commands(group, options);
}

}  // namespace breakwater::cli
