#include "cli/output/group_output.hpp"

#include "admin/reconfig/data_dirs.hpp"
#include "admin/reconfig/key_request.hpp"
#include "admin/reconfig/operator_session.hpp"
#include "core/text/named_replicas.hpp"
#include "core/text/printable.hpp"
#include "node/events/event.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater::cli {

namespace {

// Says what the plan does to a member. `member` is its entry in the plan, or its present entry if it leaves.
std::string status_of(const Member& member, const PlannedChange& plan, const Configuration& present,
                      bool has_own_keys) {
  const Member* const before = present.member(member.id);
  if (before == nullptr) return "comes";
  if (plan.next.member(member.id) == nullptr) return "leaves";
  if (address_text(*before) != address_text(member)) return "moves from " + address_text(*before);
  const bool is_absent = plan.absent.contains(member.id);
  if (member.is_vacant()) return is_absent ? "has no keys" : "begins anew";
  return has_own_keys && !is_absent ? "is replaced" : "stays";
}

bool is_operator(const OperatorSession& session) {
  return session.cluster().config.client_named(session.name())->second.role == ClientRole::operator_role;
}

// Returns the plan's members that do not confirm that it names their keys. Only an operator may ask them. For any other
// client, this returns the members that the plan adds.
std::set<ReplicaId> unconfirmed_in(OperatorSession& session, const PlannedChange& plan) {
  const bool may_ask = is_operator(session);
  const GroupReports reports = may_ask ? session.ask({.with_next_keys = true}, session.timeout()) : GroupReports{};
  std::set<ReplicaId> unconfirmed;
  for (const auto& [id, member] : plan.next.replicas) {
    const bool confirms = may_ask ? reports.contains(id) && reports.at(id).next_keys == member.keys()
                                  : session.cluster().config.member(id) != nullptr;
    if (!confirms) unconfirmed.insert(id);
  }
  return unconfirmed;
}

Lines plan_text(const PlannedChange& plan, const Configuration& present, const std::set<ReplicaId>& with_own_keys) {
  Lines text("configuration {} will be {}", plan.next.number, summary(plan.next));
  std::map<ReplicaId, Member> all = plan.next.replicas;
  all.insert(present.replicas.begin(), present.replicas.end());
  for (const auto& [id, member] : all) {
    std::string what = status_of(member, plan, present, with_own_keys.contains(id));
    if (with_own_keys.contains(id) && !member.is_vacant())
      what += ", with the keys of fingerprint " + fingerprint(member.keys());
    if (id == plan.next.first) what += ", and leads";
    if (plan.absent.contains(id)) what += "; ABSENT, so it counts as a fault";
    if (plan.next.with_standing(Standing::convicted).contains(id))
      what += "; it is CONVICTED until it is replaced or pardoned";
    if (plan.next.with_standing(Standing::cleared).contains(id) && present.member(id) != nullptr)
      what += "; any conviction ends";
    text.add("{}", member_row(member, what));
  }

  for (const Setting& setting : all_settings()) {
    const std::uint64_t before = setting.get(present.protocol), after = setting.get(plan.next.protocol);
    if (before != after && plan.next.descriptor().has(setting)) text.add("  {} {} -> {}", setting.name, before, after);
  }
  if (present.descriptor().signs && !plan.next.descriptor().signs)
    text.add("  WARNING: from then on, one liar can sell a suite twice, and there are no receipts");
  if (plan.next.protocol_version > present.protocol_version)
    text.add("  gateways, feeds and learners with an older program stop following the group; upgrade them first");
  return text;
}

}  // namespace

int run_group_command(const GlobalOptions& options, const std::function<void()>& work) {
  try {
    work();
    return kDone;
  } catch (const GroupCommandError& end) {
    using enum GroupCommandError::Reason;
    const char* const outcome = end.reason == refused     ? "refused"
                                : end.reason == no_quorum ? "unknown"
                                                          : "approvals_missing";
    options.printer().print({.json = {{"outcome", outcome}, {"reason", printable(end.what())}}});
    warn("{}", printable(end.what()));
    return end.reason == no_quorum ? kUnknown : kRefused;
  }
}

std::string operator_name(const ClusterDir& cluster, const std::string& as) {
  if (!as.empty()) return as;
  if (const auto name = local_client_name(cluster.dir, cluster.config.clients, ClientRole::operator_role)) return *name;
  throw user_error(
      "no operator's key under {}; run this on an operator's machine. A host asks for new keys with "
      "'breakwater group request', and a client with 'breakwater client request'",
      (cluster.dir / "clients").string());
}

int as_operator(const GlobalOptions& options, const std::string& as,
                const std::function<void(OperatorSession&)>& work) {
  return run_group_command(options, [&] {
    const ClusterLock lock(options.cluster());
    const ClusterDir cluster = open_cluster(options.cluster());
    const std::string name = operator_name(cluster, as);
    OperatorSession session(cluster, name, options.timeout_or(60), std::cerr);
    if (!is_operator(session)) throw refused(name + " is not an operator; name one with --as");

    try {
      work(session);
    } catch (const GroupCommandError& end) {
      const auto why = end.reason == GroupCommandError::Reason::no_quorum ? explain_no_answer(session) : std::nullopt;
      if (!why) throw;
      throw GroupCommandError(end.reason, fmt::format("{}. Note that {}", end.what(), *why));
    }
  });
}

std::vector<Gap> unconfirmed_by(const std::set<ReplicaId>& ids, const ClusterDir& cluster) {
  if (ids.empty()) return {};
  return {{"unconfirmed", named_replicas(ids) + " did not confirm the change in time",
           "to see if it was made, run: " + command_for(cluster.dir, "status")}};
}

Json member_json(const Member& member, std::string_view role) {
  return {{"id", member.id.value},
          {"host", member.host},
          {"port", member.replica_port},
          {"client_port", member.client_port},
          {"public_key", member.is_vacant() ? Json(nullptr) : Json(to_hex(member.key.view()))},
          {"role", role}};
}

Json configuration_json(const Configuration& c) {
  Json settings = Json::object();
  for (const Setting& setting : all_settings()) {
    if (c.descriptor().has(setting)) settings[std::string(setting.name)] = setting.get(c.protocol);
  }
  return {{"number", c.number},
          {"engine", c.engine},
          {"n", c.quorums().n},
          {"f", c.quorums().f},
          {"rules", c.protocol_version},
          {"first", c.first.value},
          {"convicted", events::numbers_of(c.with_standing(Standing::convicted))},
          {"cleared", events::numbers_of(c.with_standing(Standing::cleared))},
          {"survives", c.descriptor().survives(c.quorums())},
          {"settings", std::move(settings)}};
}

CommandResult plan_result(const PlannedChange& plan, const Configuration& present,
                          const std::set<ReplicaId>& with_own_keys) {
  Json json = configuration_json(plan.next);
  json["absent"] = events::numbers_of(plan.absent);
  json["members"] = Json::array();
  for (const auto& [id, member] : plan.next.replicas) {
    const bool has_own_keys = with_own_keys.contains(id);
    Json entry = member_json(member, present.member(id) != nullptr ? "votes" : "learns");
    entry["what"] = status_of(member, plan, present, has_own_keys);
    entry["fingerprint"] = has_own_keys && !member.is_vacant() ? Json(fingerprint(member.keys())) : Json(nullptr);
    json["members"].push_back(std::move(entry));
  }
  return {std::move(json), plan_text(plan, present, with_own_keys)};
}

std::string summary(const Configuration& c) {
  return fmt::format("{}, {}, protocol version {}; {}", c.engine, plural(c.replicas.size(), "replica"),
                     c.protocol_version, c.descriptor().survives(c.quorums()));
}

std::string address_text(const Member& member) {
  return fmt::format("{}:{}", member.host.contains(':') ? fmt::format("[{}]", member.host) : member.host,
                     member.replica_port);
}

std::string member_row(const Member& member, std::string_view remark) {
  return fmt::format("{:>4}  {:<22} {}", member.id.value, address_text(member), remark);
}

CommandResult checked_plan_result(OperatorSession& session, const PlannedChange& plan) {
  CommandResult result = plan_result(plan, session.cluster().config, unconfirmed_in(session, plan));
  result.json["keys_checked"] = is_operator(session);
  if (!is_operator(session))
    result.text.add("  only an operator can see whether the members that stay get their own keys");
  return result;
}

CommandResult client_result(const Clients::value_type& entry) {
  const auto& [id, client] = entry;
  const std::string state =
      client.is_revoked ? "is revoked" : "has the keys of fingerprint " + fingerprint(client.keys());
  return {{{"name", client.name},
           {"id", id.value},
           {"role", name_of(client.role)},
           {"revoked", client.is_revoked},
           {"key_version", client.version.value},
           {"public_key", to_hex(client.key.view())}},
          Lines("{} ({}, id {}) {}", client.name, name_of(client.role), id.value, state)};
}

}  // namespace breakwater::cli
