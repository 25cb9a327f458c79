// group: changes the group's members, engine and settings. Each change ends one configuration and begins the next.
#include <iostream>

#include "admin/reconfig/client_change.hpp"
#include "admin/reconfig/data_dirs.hpp"
#include "admin/reconfig/group_change.hpp"
#include "admin/reconfig/key_request.hpp"
#include "admin/reconfig/resume_file.hpp"
#include "admin/stores/proof_file.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/group_output.hpp"
#include "crypto/hash/digest.hpp"
#include "node/events/event.hpp"

namespace breakwater::cli {

namespace {

struct GroupArguments {
  ChangeOptions change_options;
  std::string as, file, proposal, host;
  std::uint32_t id = 0;
  bool dry_run = false, is_lost = false, is_new = false;
};

CommandResult changed_result(const ChangeResult& changed) {
  const Configuration& c = changed.chain_entry.configuration;
  const std::uint64_t first_slot = changed.chain_entry.base.value + 1;
  const auto took_ms = changed.took.count();
  Json json = {{"outcome", "begun"}, {"configuration", c.number}, {"from", first_slot}, {"took_ms", took_ms}};
  json.update(configuration_json(c));
  json.update({{"may_be_switched_off", Json::array()}, {"voting", events::numbers_of(changed.voting)}});
  Lines text("configuration {} has begun with slot {}{}; {} of {} vote", c.number, first_slot,
             took_ms > 0 ? fmt::format(", {} ms after the request", took_ms) : "", changed.voting.size(),
             c.replicas.size());

  for (const Member& member : changed.left) {
    json["may_be_switched_off"].push_back(member_json(member, "left"));
    text.add("replica {} at {} may be switched off", member.id.value, address_text(member));
  }
  return {json, text};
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

      CommandResult planned = plan_result(plan, present, asking);
      for (const std::uint32_t id : a.change_options.rotate) {
        if (!plan.absent.contains(ReplicaId(id)))
          planned.text.add("  replica {} gets new keys; every change also renews the keys of the other members", id);
      }
      if (a.dry_run) options.printer().print({{{"outcome", "dry_run"}, {"change", planned.json}}, planned.text});
      else options.printer().note(planned.text);
      return !a.dry_run;
    };
    if (const auto changed = change_group(session, a.change_options, on_plan))
      options.printer().print(changed_result(*changed));
  });
}

// An open proposal looks like a change to its author, but the group can drop only a change that is approved.
std::string why_nothing_to_cancel(const PendingChanges& pending_changes, const Configuration& present) {
  std::set<std::string> open;
  for (const auto& [by, proposal] : pending_changes.approvals) open.insert(short_name(proposal));

  std::string why = fmt::format("no change is under way; configuration {} is in effect", present.number);
  for (const std::string& name : open) why += fmt::format("; proposal {} is open", name);
  if (!open.empty()) why += ". A proposal cannot be cancelled, but does nothing until enough operators approve it";
  return why;
}

void drop(const GlobalOptions& options, OperatorSession& session, const PendingChanges& pending_changes) {
  const std::optional<PlannedChange>& plan = pending_changes.plan;
  if (!plan) throw refused(why_nothing_to_cancel(pending_changes, session.chain().latest().configuration));
  session.approve(DropPlan{plan->digest()});
  if (session.chain().latest().name != plan->ends) {
    session.save();
    throw refused(fmt::format("it is too late: configuration {} has begun meanwhile; see 'breakwater group show'",
                              session.cluster().config.number));
  }

  stop_newcomers(session.cluster(), *plan);
  forget_change(session.cluster());
  options.printer().print({{{"outcome", "cancelled"}},
                           Lines("the change is dropped; configuration {} goes on", session.cluster().config.number)});
}

// Finds the open proposal with this name. The group forgets a plan once it takes effect, but a repeated `group approve`
// must still report success. So this saves an open plan in a file, and looks there if the group has no such proposal.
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
      return drop(options, session, pending_changes);
    }

    const auto* const plan = std::get_if<PlannedChange>(&proposal);
    const Printer printer = options.printer();
    if (plan == nullptr) {
      printer.note(Lines("approving: {}", describe_with_keys(proposal)));
      return printer.print(client_result(approve_for_client(session, proposal)));
    }
    if (plan->ends == session.chain().latest().name) printer.note(checked_plan_result(session, *plan).text);
    printer.print(changed_result(execute_plan(session, *plan)));
    forget_change(session.cluster());
  });
}

CommandResult request_result(const GroupArguments& a, const Member& made) {
  const std::string keys = fingerprint(made.keys());
  Lines text("{} asks for replica {} at {}, with the keys of fingerprint {}", a.file, a.id, address_text(made), keys);
  if (a.is_new)
    text.add("Give it to an operator, for 'breakwater init --request FILE' or 'breakwater group restore plan'.");
  else text.add("Give it to an operator, for 'breakwater group change --request FILE', and start the replica.");
  return {{{"file", a.file}, {"fingerprint", keys}, {"member", member_json(made, a.is_new ? "votes" : "learns")}},
          text};
}

int request(const GlobalOptions& options, const GroupArguments& a) {
  return run_group_command(options, [&] {
    if (a.is_new) {
      const Member made = prepare_founding_request(options.cluster(), ReplicaId(a.id), a.host);
      write_request(a.file, kNewCluster, made);
      return options.printer().print(request_result(a, made));
    }

    const ClusterLock lock(options.cluster());
    const ClusterDir cluster = open_cluster(options.cluster());
    const auto of_first_start = weakly_canonical(cluster.replica_dir(ReplicaId(a.id)) += ".request");
    const bool is_of_first_start = weakly_canonical(std::filesystem::absolute(a.file)) == of_first_start;
    if (!is_of_first_start) or_throw(can_write_new_file(a.file));
    const Member made = prepare_request(cluster, ReplicaId(a.id), a.host, a.is_lost, std::cerr);
    write_request(a.file, cluster.id(), made, is_of_first_start);
    options.printer().print(request_result(a, made));
  });
}

}  // namespace

void add_group_commands(Subcommand app, const GlobalOptions& options) {
  const auto a = std::make_shared<GroupArguments>();
  ChangeOptions& changes = a->change_options;
  Subcommand group = app.add_subcommand("group", "show or change the group's members, engine and settings");
  group.needs_subcommand();
  const auto for_operator = [&](const std::string& name, const std::string& help) {
    Subcommand command = group.add_subcommand(name, help).needs(kRunningGroup);
    command.add_option("--as", a->as, "the operator who signs this (default: one whose key is on this machine)");
    return command;
  };
  const std::string absent_help =
      "do not wait for the replica with this id; if it is on another host, it loses its keys";
  add_show_group_action(
      group.add_subcommand("show", "show the group's past and present configurations, and any pending changes"),
      options, false);

  Subcommand command =
      for_operator("change", "change the members, the engine or the settings; all options take effect together");
  command.add_repeatable("--add", changes.add, "HOST[:PORT]: add a replica there");
  command.add_repeatable("--remove", changes.remove, "remove the replica with this id");
  command.add_repeatable("--move", changes.move, "ID=HOST[:PORT]: give this replica another address");
  command.add_repeatable("--request", changes.requests,
                         "add or replace the replica that made this file with 'group request'");
  command.add_repeatable("--set", changes.set, "NAME=VALUE: change a setting under [protocol] in cluster.toml");
  command.add_repeatable("--replace", changes.replace, "replace the replica with this id, whose disk is lost");
  command.add_repeatable("--rotate", changes.rotate, "give new keys to the replica with this id; it keeps its store");
  command.add_repeatable("--pardon", changes.pardon,
                         "trust the replica with this id again, although it was convicted of lying");
  command.add_option("--engine", changes.engine, "switch to this engine: " + engine_names(""));
  command.add_option("--protocol-version", changes.protocol_version, "switch to a later protocol version")
      .one_of({"latest"});
  command.add_repeatable("--absent", changes.absent, absent_help);
  command.add_flag("--dry-run", a->dry_run, "only show what the next configuration would be");
  command.runs([&options, a] { return change(options, *a); });

  command = for_operator("lead", "make this replica the primary or leader");
  command.add_option("ID", changes.lead, "the replica's id").required();
  command.add_repeatable("--absent", changes.absent, absent_help);
  command.runs([&options, a] { return change(options, *a); });

  command = for_operator("approve", "approve what another operator proposed, and carry it out");
  command.add_option("PROPOSAL", a->proposal, "the proposal's name, from 'group show'").required();
  command.runs([&options, a] { return approve(options, *a); });

  for_operator("cancel", "cancel a change that is approved, but not yet in effect").runs([&options, a] {
    return as_operator(options, a->as, [&](OperatorSession& session) {
      drop(options, session, session.expect_agreed_report().pending_changes);
    });
  });

  command = group.add_subcommand("request", "on a host: make keys for a replica, and a request file for an operator");
  command.add_option("FILE", a->file, "the request file to write; it holds no secret").required().is_output();
  command.add_option("--id", a->id, "the replica's id").required().range(0, kMaxReplicas - 1);
  const Option host =
      command.add_option("--host", a->host, "HOST[:PORT] of this host (default: where that replica is now)");
  const Option lost = command.add_flag(
      "--lost", a->is_lost, "the stopped replica's store is lost or damaged: erase its keys, and move the store aside");
  command.add_flag("--new", a->is_new, "the group does not exist yet; 'init --request' or a restore will create it")
      .needs(host)
      .excludes(lost);
  command.runs([&options, a] { return request(options, *a); });

  add_restore_commands(group, options);
}

}  // namespace breakwater::cli
