// group show: prints the chain of configurations, the clients, and pending changes.
#include <fmt/format.h>
#include <iostream>

#include "admin/health/group_status.hpp"
#include "admin/reconfig/discovery.hpp"
#include "admin/reconfig/key_request.hpp"
#include "cli/commands/commands.hpp"
#include "cli/output/group_output.hpp"
#include "core/text/plural.hpp"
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
  // Each proposal once, with the operators that approved it.
  std::map<std::string, std::pair<Proposal, std::vector<std::string>>> proposals() const {
    std::map<std::string, std::pair<Proposal, std::vector<std::string>>> all;
    for (const auto& [by, proposal] : pending_changes.approvals) {
      all.try_emplace(short_name(proposal), proposal, std::vector<std::string>())
          .first->second.second.push_back(clients.at(by).name);
    }
    return all;
  }
};

Json pending_json(OperatorSession& session, const GroupView& view) {
  if (!view.pending_changes.plan && view.pending_changes.approvals.empty()) return nullptr;
  Json json = {
      {"change", view.pending_changes.plan ? checked_plan_json(session, *view.pending_changes.plan) : Json(nullptr)},
      {"proposals", Json::array()}};
  for (const auto& [name, open] : view.proposals()) {
    const auto* const plan = std::get_if<PlannedChange>(&open.first);
    const std::optional<PublicKeys> keys = client_keys_in(open.first);
    json["proposals"].push_back({{"id", name},
                                 {"what", describe(open.first)},
                                 {"fingerprint", keys ? Json(fingerprint(*keys)) : Json(nullptr)},
                                 {"approved_by", open.second},
                                 {"change", plan != nullptr ? checked_plan_json(session, *plan) : Json(nullptr)}});
  }
  return json;
}

Json group_json(OperatorSession& session, const GroupView& view) {
  Json configurations = Json::array();
  for (const ChainEntry& chain_entry : view.chain.entries()) {
    const Reconfiguration* const end = view.chain.end_of(chain_entry);
    Json json = configuration_json(chain_entry.configuration);
    json["name"] = to_hex(chain_entry.name.view());
    json["from"] = chain_entry.base.value + 1;
    json["to"] = end != nullptr ? Json(end->slot.value) : Json(nullptr);
    json["members"] = Json::array();
    for (const auto& [id, member] : chain_entry.configuration.replicas)
      json["members"].push_back(member_json(member, view.role_of(member)));
    configurations.push_back(std::move(json));
  }
  return {{"configurations", std::move(configurations)},
          {"clients", clients_json(view.clients)},
          {"pending", pending_json(session, view)}};
}

void print_group(OperatorSession& session, const GroupView& view) {
  if (view.chain.first_state().slot.value > 0) std::cout << "this group was restored from exports\n";
  for (const ChainEntry& chain_entry : view.chain.entries()) {
    const Reconfiguration* const end = view.chain.end_of(chain_entry);
    const std::uint64_t first = chain_entry.base.value + 1;
    const std::string slots =
        end != nullptr ? fmt::format("{} to {}", first, end->slot.value) : fmt::format("{} on", first);
    std::cout << fmt::format("configuration {:<3}{}  slots {:<16} {}\n", chain_entry.configuration.number,
                             to_hex(chain_entry.name.view().first(4)), slots, summary(chain_entry.configuration));
  }
  const Configuration& present = view.chain.latest().configuration;
  for (const auto& [id, member] : present.replicas) {
    const std::string_view role = member.is_vacant()          ? "has no keys; see 'breakwater group change --replace'"
                                  : view.reports.contains(id) ? view.role_of(member)
                                                              : "no answer";
    print_member_line(member, std::string(role) + (member.standing == Standing::convicted ? "; it is convicted" : ""));
  }
  const auto revoked = std::ranges::count_if(view.clients, [](const auto& client) { return client.second.is_revoked; });
  std::cout << plural(std::ssize(view.clients) - revoked, "client") << ", " << revoked
            << " revoked; operators_needed is " << present.protocol.operators_needed << "\n";
  if (view.pending_changes.plan) {
    std::cout << "\nA change is approved, but not made. 'breakwater group approve "
              << short_name(*view.pending_changes.plan) << "' continues it; 'breakwater group cancel' cancels it.\n";
    print_checked_plan(session, *view.pending_changes.plan);
  }
  for (const auto& [name, open] : view.proposals()) {
    std::cout << "\nProposal " << name << ": " << describe_with_keys(open.first) << "; approved by";
    for (const std::string& by : open.second) std::cout << " " << by;
    std::cout << "\n";
    if (const auto* plan = std::get_if<PlannedChange>(&open.first)) print_checked_plan(session, *plan);
  }
}

}  // namespace

int show_group(const GlobalOptions& options, bool only_clients) {
  const ClusterDir cluster = open_cluster(options.cluster());
  // Members report their next keys only to an operator.
  const std::optional<std::string> an_operator =
      local_client_name(cluster.dir, cluster.config.clients, ClientRole::operator_role);
  OperatorSession session(cluster, an_operator ? *an_operator : asking_client(cluster), options.timeout_or(3),
                          std::cerr);
  GroupReports reports;
  const std::optional<GroupReport> agreed_report = session.agreed_report(session.timeout(), &reports);
  session.save();
  if (!agreed_report) {
    std::cerr << "breakwater: too few replicas answered, so this shows only what cluster.toml knows\n";
    if (const auto why = reports.empty() ? explain_no_answer(session) : std::nullopt)
      std::cerr << "breakwater: " << *why << "\n";
  }
  const GroupView view{session.chain(), session.cluster().config.clients,
                       agreed_report ? agreed_report->pending_changes : PendingChanges(), reports};
  if (options.json) {
    print_json(only_clients ? Json{{"clients", clients_json(view.clients)}} : group_json(session, view));
  } else if (only_clients) {
    for (const auto& [id, client] : view.clients) {
      std::cout << fmt::format("{:>5}  {:<20} {}{}\n", id.value, client.name, name_of(client.role),
                               client.is_revoked ? ", revoked" : "");
    }
  } else {
    print_group(session, view);
  }
  return agreed_report || is_stopped(cluster) ? kDone : kUnknown;
}

}  // namespace breakwater::cli
