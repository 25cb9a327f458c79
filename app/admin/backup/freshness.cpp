#include "app/admin/backup/freshness.hpp"

#include <algorithm>

#include "app/admin/health/group_status.hpp"
#include "app/admin/reconfig/discovery.hpp"
#include "app/node/monitoring/health.hpp"

namespace breakwater {

namespace {

constexpr std::chrono::milliseconds kFreshnessTimeout{2000}, kFreshnessGrace{200};

std::optional<GroupStatus> ask_group_if_permitted(const ClusterDir& cluster) try {
  return is_stopped(cluster) ? GroupStatus{} : ask_group(cluster, kFreshnessTimeout, false, kFreshnessGrace);
} catch (const UserError&) {  // a replica's host needs no client's key
  return std::nullopt;
}

bool reports_no_quorum(const StatusReport& report, const Configuration& configuration) {
  const Quorums quorums = configuration.quorums();
  const auto is_missed = [&](ReplicaId peer) { return misses(configuration.descriptor(), report, peer); };
  const auto missed = static_cast<std::uint32_t>(std::ranges::count_if(quorums.ids(), is_missed));
  return missed > quorums.n - quorums.quorum || report.role == ReplicaRole::candidate ||
         report.cause == WaitCause::leader || report.cause == WaitCause::members;
}

}  // namespace

Freshness ask_freshness(const ClusterDir& cluster, ReplicaId owner, bool runs) {
  const std::optional<GroupStatus> group = ask_group_if_permitted(cluster);
  const ChainEntry latest = (group && group->later ? *group->later : cluster.config.chain()).latest();
  const Quorums quorums = latest.configuration.quorums();
  const bool quorum_answers = group && group->reports.size() >= quorums.quorum;
  Freshness freshness{.group_slot = latest.base, .is_live = runs || quorum_answers};
  if (group) freshness.group_slot = std::max(latest.base, group->reached(quorums, &StatusReport::executed));

  if (!runs) {
    if (!group) freshness.is_live = answers_anonymous_query(cluster, kFreshnessTimeout);
    freshness.is_cut_off = freshness.is_live;
    return freshness;
  }

  std::optional<StatusReport> own = ask_health(cluster.replica_dir(owner), kFreshnessTimeout);
  if (!own && group && group->reports.contains(owner)) own = group->reports.at(owner);
  if (own) freshness.group_slot = std::max(freshness.group_slot, own->chosen);
  freshness.is_cut_off = own ? reports_no_quorum(*own, latest.configuration) : !quorum_answers;
  return freshness;
}

}  // namespace breakwater
