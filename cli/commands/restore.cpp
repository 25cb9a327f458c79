// group restore plan, sign, apply: after a group is lost, found a new one from the exports of its stores. `plan` writes
// a manifest that describes the new group, operators `sign` it, and `apply` creates the new cluster directory.
#include "admin/backup/restore.hpp"

#include <fmt/ranges.h>

#include "admin/process/hosts.hpp"
#include "admin/reconfig/key_request.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/group_output.hpp"
#include "core/text/printable.hpp"
#include "node/os/clocks.hpp"
#include "sdk/config/shell_path.hpp"

namespace breakwater::cli {

namespace {

struct RestoreArguments {
  std::vector<std::string> files;  // the exports, and then the manifest
  std::string into, as;
  ChangeOptions change_options;
  std::optional<std::uint64_t> until;
  bool dry_run = false, trusts_state = false, risks_double_execution = false;
  bool risks_lost_slots = false, abandons_successor = false;

  RestoreInput input(const GlobalOptions& options) const {
    if (files.size() < 2) throw UserError("give the files from 'store export', and then the name of the manifest");
    return {{files.begin(), files.end() - 1}, files.back(),      into, options.program, trusts_state,
            risks_double_execution,           abandons_successor};
  }
  std::string command(const ClusterDir& old, std::string step, const std::string& options = "") const {
    for (const std::string& file : files) step += " " + shell_path(file);
    if (trusts_state) step += " --trust-state";
    if (risks_double_execution) step += " --risk-double-execution";
    if (abandons_successor) step += fmt::format(" {}", kAbandonSuccessor);
    return command_for(old.dir, "group restore " + step + options);
  }
};

Json restore_json(const char* outcome, const ClusterConfig& next) {
  Json members = Json::array();
  for (const auto& [id, member] : next.replicas) {
    members.push_back(member_json(member, "votes"));
    members.back()["fingerprint"] = fingerprint(member.keys());
  }
  return {{"outcome", outcome},
          {"cluster", to_hex(next.cluster.view())},
          {"from", next.first_state.slot.value + 1},
          {"members", std::move(members)}};
}

// Shows everything that the signers must check: what the plan has chosen, and the clients that only the exports know.
Lines new_group_text(const ClusterConfig& old, const ClusterConfig& next) {
  Lines text("the new group {} will be {}", to_hex(next.cluster.view().first(8)), summary(next));
  for (const auto& [id, member] : next.replicas)
    text.add("{}", member_row(member, "with the keys of fingerprint " + fingerprint(member.keys())));
  for (const Setting& setting : all_settings()) {
    const std::uint64_t before = setting.get(old.protocol), after = setting.get(next.protocol);
    if (before != after) text.add("  {} {} -> {}", setting.name, before, after);
  }
  for (const auto& [id, client] : next.clients) {
    if (old.clients.contains(id) && old.clients.at(id) == client) continue;
    text.add("  the exports add or change the client {} ({}), with the keys of fingerprint {}", printable(client.name),
             name_of(client.role), fingerprint(client.keys()));
  }
  return text;
}

// Says what becomes of an agreed time that wrong clocks have moved ahead.
void explain_time(const RestorePlan& plan, const ClusterConfig& next, Lines& text) {
  const bool goes_back = plan.first_time < plan.time, lacks_slots = !plan.missing_slots.empty();
  if (lacks_slots && !goes_back) {
    text.add(
        "WARNING: that time is ahead of the clocks and stays, so the new group refuses earlier deadlines: the exports "
        "lack {}, and a repeated call could execute twice if the time went back. Make a new plan with an export that "
        "has the older slots, or if there is none, with --risk-double-execution (docs/operate/trouble.md, \"A wrong "
        "clock\").",
        plan.missing_slots);
    return;
  }

  if (goes_back) {
    text.add("That time is ahead of the clocks, so agreed time goes back to {}. What has expired stays expired.",
             utc_text(plan.first_time.value));
  }
  if (lacks_slots)
    text.add("WARNING: the exports lack {}, so a repeated call could execute twice.", plan.missing_slots);
  if (plan.call_table_usage > 0.5) {
    text.add(
        "WARNING: old calls fill more than half of the idempotency table, some perhaps until {}, so new calls may get "
        "idempotency_table_full. To avoid that, plan with a larger --set idempotency_table_bytes=BYTES.",
        utc_text(plan.time.value));
  }
  const std::uint64_t skew_us = std::uint64_t{next.protocol.max_clock_skew_ms} * 1000;
  if (plan.first_time <= kSystemClocks.wall_time().plus(skew_us)) return;
  text.add(
      "WARNING: agreed time will be ahead of this machine's clock, so the new group refuses calls with a deadline "
      "before {}. To avoid that, correct all clocks, and export again, also a replica whose archive has the slots from "
      "before the clocks went wrong.{}",
      utc_text(plan.first_time.value),
      next.service == kBookingService ? "" : " The service must implement set_time_back().");
}

CommandResult manifest_result(const RestoreArguments& a, const ClusterDir& old, const RestorePlan& plan,
                              const char* outcome) {
  const Manifest& manifest = plan.manifest;
  const ClusterConfig next = manifest.group(a.files.back());
  const std::vector<std::string> signers = manifest.signers(old.config);
  const std::uint32_t needed = next.protocol.operators_needed;
  Json json = restore_json(outcome, next);
  json.update({{"sequence", manifest.last_state.slot.value},
               {"decided", plan.decided.value},
               {"sets_time_back", plan.first_time < plan.time},
               {"nothing_lost", plan.loss.is_nothing_lost},
               {"uncertainties", plan.loss.sentences},
               {"signers", signers},
               {"operators_needed", needed}});

  Lines text = new_group_text(old.config, next);
  text.add("It continues the history up to slot {}{}.", manifest.last_state.slot.value,
           plan.time.value == 0 ? "" : ", decided at " + utc_text(plan.time.value));
  explain_time(plan, next, text);
  for (const std::string& sentence : plan.loss.sentences) text.add("{}", sentence);
  if (next.service == kBookingService) {
    text.add("{}. New fencing tokens and epochs will be above {}.",
             manifest.fences_all ? "All leases and epochs end" : "Leases and epochs go on",
             next.first_state.slot.value);
  }

  text.add("{} must sign; {}", plural(needed, "operator"),
           signers.empty() ? "none has" : fmt::format("signed by {}", fmt::join(signers, ", ")));
  if (signers.size() < needed)
    text.add("next, with the old group stopped, each signer in turn: {}", a.command(old, "sign"));
  else text.add("next, wherever the new keys are: {}", a.command(old, "apply", " --into NEW_DIR"));
  return {.json = json, .text = text, .gaps = plan.loss.gaps};
}

CommandResult applied_result(const AppliedRestore& applied) {
  const ClusterDir& cluster = applied.cluster;
  Lines text("{} holds the group {}, which begins with slot {}", cluster.dir.string(), cluster.id().substr(0, 16),
             cluster.config.first_state.slot.value + 1);
  bool has_any_store = false, runs_here = false;
  for (const auto& [id, member] : cluster.config.replicas) {
    if (!cluster.has_store(id)) continue;
    const bool is_here = is_local(member.host);
    has_any_store = true;
    runs_here |= is_here;
    text.add("{}",
             member_row(member, is_here ? "is ready" : "is ready; unless this is its host, move its directory there"));
  }
  if (!has_any_store) {
    text.add(
        "No replica's keys are there. Also apply the manifest where the keys were made; if they are lost, make a new "
        "plan.");
  }

  text.add(
      "Give its cluster.toml to all clients, gateways and learners, and restart them. The old group must never run "
      "again.");
  text.add("next: {}", runs_here ? start_command(cluster) : command_for(cluster.dir, "status --wait"));
  return {.json = restore_json("restored", cluster.config), .text = text, .gaps = applied.gaps};
}

}  // namespace

void add_restore_commands(Subcommand group, const GlobalOptions& options) {
  const auto a = std::make_shared<RestoreArguments>();
  const Subcommand restore = group.add_subcommand("restore", "after a disaster: begin a new group from exports");
  restore.needs_subcommand();
  const auto add_step = [&](const char* name, const char* help,
                            const std::function<CommandResult(const ClusterDir&)>& run) {
    const Subcommand step = restore.add_subcommand(name, help);
    step.add_option(
            "FILES", a->files,
            "EXPORT... MANIFEST: a file from 'store export' for each store that is left, and then the file that "
            "describes the new group")
        .required();
    step.add_flag("--trust-state", a->trusts_state, "accept an export's state even if no signatures prove it");
    step.add_flag("--risk-double-execution", a->risks_double_execution,
                  "set a wrong agreed time back even if the exports lack old slots, whose calls could execute twice");
    step.add_flag(kAbandonSuccessor, a->abandons_successor,
                  "give up the group that an earlier restore has founded, with all its bookings");
    step.runs([&options, run] {
      CommandResult result;
      const int exit_code = run_group_command(options, [&] { result = run(open_cluster(options.cluster())); });
      return exit_code == kDone ? result : CommandResult{.exit_code = exit_code};
    });
    return step;
  };

  Subcommand step =
      add_step("plan", "write the new group's manifest; --dir is the old group", [&options, a](const ClusterDir& old) {
        const auto until = a->until ? std::optional(SequenceNumber(*a->until)) : std::nullopt;
        const RestorePlan plan = plan_restore(old, a->input(options), a->change_options, until, a->risks_lost_slots);
        return manifest_result(*a, old, plan, "planned");
      });
  ChangeOptions& changes = a->change_options;
  const Option request = step.add_repeatable("--request", changes.requests,
                                             "a host's file from 'replica --first-start'; give one for each replica");
  request.excludes(step.add_option(
      "--into", a->into, "instead of --request: make the keys of all replicas in this new cluster directory"));
  request.excludes(step.add_repeatable("--add", changes.add, "HOST[:PORT]: add a replica there"));
  request.excludes(step.add_repeatable("--remove", changes.remove, "leave out this replica"));
  request.excludes(step.add_repeatable("--move", changes.move, "ID=HOST[:PORT]: give this replica another address"));
  step.add_option("--until", a->until, "SLOT: leave out all later slots, such as one whose command stops the service");
  step.add_flag(kRiskLostSlots, a->risks_lost_slots,
                "go on even if the exports cannot prove that they have all that the old group has decided");
  step.add_repeatable("--set", changes.set, "NAME=VALUE: change a setting under [protocol]");

  step = add_step("sign", "check the manifest, and sign it as an operator", [&options, a](const ClusterDir& old) {
    const RestorePlan plan = sign_restore(old, a->input(options), a->dry_run ? "" : operator_name(old, a->as));
    return manifest_result(*a, old, plan, a->dry_run ? "dry_run" : "signed");
  });
  step.add_option("--as", a->as, "the operator who signs this (default: one whose key is on this machine)")
      .excludes(step.add_flag("--dry-run", a->dry_run, "only check and show what you would sign"));

  step =
      add_step("apply", "make the new cluster directory from the signed manifest",
               [&options, a](const ClusterDir& old) { return applied_result(apply_restore(old, a->input(options))); });
  step.add_option("--into", a->into, "the new cluster directory, with the keys of its replicas if it has any")
      .required()
      .not_empty("name a directory");
}

}  // namespace breakwater::cli
