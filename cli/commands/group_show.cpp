// group show: prints the past and present configurations, and pending changes. client list: prints the clients.
#include <fmt/ranges.h>

#include "admin/health/group_status.hpp"
#include "admin/reconfig/key_request.hpp"
#include "admin/reconfig/operator_session.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/group_output.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater::cli {

namespace {

struct GroupView {
  Chain chain;
  const Clients& clients;
  PendingChanges pending_changes;
  GroupReports reports;

  std::string_view role_of(const Member& member) const {
    const Member* const now = chain.latest().configuration.member(member.id);
    if (now == nullptr || now->is_vacant()) return "left";
    return reports.contains(member.id) && !reports.at(member.id).votes ? "learns" : "votes";
  }

  struct OpenProposal {
    Proposal proposal;
    std::vector<std::string> approved_by;
  };
  std::map<std::string, OpenProposal> proposals_by_name() const {
    std::map<std::string, OpenProposal> all;
    for (const auto& [by, proposal] : pending_changes.approvals) {
      OpenProposal& open = all.try_emplace(short_name(proposal), OpenProposal{proposal, {}}).first->second;
      open.approved_by.push_back(clients.at(by).name);
    }
    return all;
  }
};

// This function and the next each return a field of the JSON, and add the same facts to `text`.
Json add_configurations(Lines& text, const GroupView& view) {
  Json all = Json::array();
  if (view.chain.first_state().slot.value > 0) text.add("this group was restored from exports");
  for (const ChainEntry& entry : view.chain.entries()) {
    const Reconfiguration* const end = view.chain.end_of(entry);
    const std::uint64_t first = entry.base.value + 1;
    Json json = configuration_json(entry.configuration);
    json.update({{"name", to_hex(entry.name.view())},
                 {"from", first},
                 {"to", end != nullptr ? Json(end->slot.value) : Json(nullptr)},
                 {"members", Json::array()}});
    for (const auto& [id, member] : entry.configuration.replicas)
      json["members"].push_back(member_json(member, view.role_of(member)));
    all.push_back(std::move(json));

    const std::string slots =
        end != nullptr ? fmt::format("{} to {}", first, end->slot.value) : fmt::format("{} on", first);
    text.add("configuration {:<3}{}  slots {:<16} {}", entry.configuration.number, to_hex(entry.name.view().first(4)),
             slots, summary(entry.configuration));
  }

  for (const auto& [id, member] : view.chain.latest().configuration.replicas) {
    std::string remark(view.reports.contains(id) ? view.role_of(member) : "no answer");
    if (member.is_vacant()) remark = "has no keys; see 'breakwater group change --replace'";
    if (member.standing == Standing::convicted) remark += "; it is convicted";
    text.add("{}", member_row(member, remark));
  }
  return all;
}

Json add_pending_changes(Lines& text, OperatorSession& session, const GroupView& view) {
  if (!view.pending_changes.plan && view.pending_changes.approvals.empty()) return nullptr;
  const auto add_plan = [&](const PlannedChange& plan) {
    const CommandResult checked = checked_plan_result(session, plan);
    text.append(checked.text);
    return checked.json;
  };

  Json json = {{"change", nullptr}, {"proposals", Json::array()}};
  if (const auto& plan = view.pending_changes.plan) {
    text.add(
        "\nA change is approved, but not made. 'breakwater group approve {}' continues it; 'breakwater group cancel' "
        "cancels it.",
        short_name(*plan));
    json["change"] = add_plan(*plan);
  }
  for (const auto& [name, open] : view.proposals_by_name()) {
    const auto* const plan = std::get_if<PlannedChange>(&open.proposal);
    const std::optional<PublicKeys> keys = client_keys_in(open.proposal);
    text.add("\nProposal {}: {}; approved by {}", name, describe_with_keys(open.proposal),
             fmt::join(open.approved_by, " "));
    json["proposals"].push_back({{"id", name},
                                 {"what", describe(open.proposal)},
                                 {"fingerprint", keys ? Json(fingerprint(*keys)) : Json(nullptr)},
                                 {"approved_by", open.approved_by},
                                 {"change", plan != nullptr ? add_plan(*plan) : Json(nullptr)}});
  }
  return json;
}

CommandResult clients_result(const Clients& clients) {
  CommandResult result{.json = {{"clients", Json::array()}}};
  for (const Clients::value_type& entry : clients) {
    const auto& [id, client] = entry;
    result.json["clients"].push_back(client_result(entry).json);
    result.text.add("{:>5}  {:<20} {}{}", id.value, client.name, name_of(client.role),
                    client.is_revoked ? ", revoked" : "");
  }
  return result;
}

CommandResult group_result(OperatorSession& session, const GroupView& view) {
  Lines text;
  Json json = {{"configurations", add_configurations(text, view)}};
  json.update(clients_result(view.clients).json);
  const auto revoked = std::ranges::count_if(view.clients, [](const auto& client) { return client.second.is_revoked; });
  text.add("{}, {} revoked; operators_needed is {}", plural(std::ssize(view.clients) - revoked, "client"), revoked,
           view.chain.latest().configuration.protocol.operators_needed);
  json["pending"] = add_pending_changes(text, session, view);
  return {json, text};
}

CommandResult show_group(const GlobalOptions& options, bool only_clients, bool allows_stale) {
  const ClusterDir cluster = open_cluster(options.cluster());
  // Ask as an operator if possible, because members report the keys for their next configuration only to operators.
  const std::optional<std::string> an_operator =
      local_client_name(cluster.dir, cluster.config.clients, ClientRole::operator_role);
  OperatorSession session(cluster, an_operator ? *an_operator : asking_client(cluster), options.timeout_or(3),
                          std::cerr);
  GroupReports reports;
  const std::optional<GroupReport> agreed_report = session.agreed_report(session.timeout(), &reports);
  session.save();

  const GroupView view{session.chain(), session.cluster().config.clients,
                       agreed_report ? agreed_report->pending_changes : PendingChanges(), reports};
  CommandResult result = only_clients ? clients_result(view.clients) : group_result(session, view);
  if (agreed_report && reports.size() >= session.cluster().quorums().quorum) return result;  // fewer may all be behind

  const std::optional<std::string> why = reports.empty() ? explain_no_answer(session) : std::nullopt;
  const std::string what = fmt::format("too few replicas answered, so this shows only what {}",
                                       agreed_report ? "they know" : "cluster.toml knows");
  result.gaps = {{"stale", what, why.value_or("find the cause with " + command_for(cluster.dir, "doctor")), kAllowStale,
                  allows_stale}};
  return result;
}

}  // namespace

void add_show_group_action(Subcommand command, const GlobalOptions& options, bool only_clients) {
  const auto allows_stale = std::make_shared<bool>(false);
  command.add_flag(kAllowStale, *allows_stale, "succeed even if no quorum answers");
  command.needs(kRunningGroup).runs([&options, only_clients, allows_stale] {
    return show_group(options, only_clients, *allows_stale);
  });
}

}  // namespace breakwater::cli
