#include "admin/health/remedies.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "admin/process/hosts.hpp"
#include "sdk/config/suggested_commands.hpp"

namespace breakwater::doctor {

namespace {

bool is_here(const ClusterDir& cluster, const Member& member) {
  return std::filesystem::exists(cluster.replica_dir(member.id)) && is_known_to_be_local(member.host);
}

}  // namespace

std::string log_of(const ClusterDir& cluster, const Member& member) {
  if (is_here(cluster, member)) return "read " + (cluster.replica_dir(member.id) / "log").string();
  return fmt::format("on {}: journalctl -u breakwater-replica@{}", member.host, member.id.value);
}

std::string replacement_of(const ClusterDir& cluster, const Member& member) {
  if (is_here(cluster, member))
    return command_for(cluster.dir, fmt::format("group change --replace {}", member.id.value));
  return fmt::format("on {}: breakwater {}", member.host, lost_store_request(member.id));
}

std::string way_back_for(const HealthCheck& health_check, const Member& member) {
  const ClusterDir& cluster = health_check.cluster;
  std::set<ReplicaId> voting = health_check.group.voting();
  voting.erase(member.id);
  if (voting.size() >= cluster.quorums().live_quorum()) return replacement_of(cluster, member);

  const std::string restore = fmt::format(
      "restore the group: stop all replicas, export each store with {}, and follow docs/operate/backup.md, \"Restore "
      "after a disaster\"",
      command_for(cluster.dir, "store export --id N N.bwc"));
  const auto may_vote = [&](const auto& other) {
    const bool is_repairing = health_check.group.reports.contains(other.first) &&
                              health_check.group.reports.at(other.first).role == ReplicaRole::repairing;
    return other.first != member.id && !other.second.is_vacant() && !health_check.errors.contains(other.first) &&
           !is_repairing;
  };
  if (std::cmp_less(std::ranges::count_if(cluster.config.replicas, may_vote), cluster.quorums().live_quorum()))
    return "unless enough others can run again for a quorum, " + restore;
  return fmt::format("once a quorum of the others runs, {}; if none can, {}", replacement_of(cluster, member), restore);
}

std::string audit_advice(const ClusterDir& cluster) {
  if (std::ranges::all_of(cluster.config.replicas, [&](const auto& member) { return is_here(cluster, member.second); }))
    return command_for(cluster.dir, "audit");
  return "on each host: breakwater store copy --id N stores; merge those directories on one machine, and there: "
         "breakwater audit --dir stores";
}

}  // namespace breakwater::doctor
