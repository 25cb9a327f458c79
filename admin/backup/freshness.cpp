#include "admin/backup/freshness.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "admin/health/group_status.hpp"
#include "admin/reconfig/operator_session.hpp"
#include "core/text/named_replicas.hpp"
#include "node/monitoring/health.hpp"
#include "sdk/config/key_files.hpp"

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

// Asks a local replica for its health, and waits a moment if it has just started and has not heard its peers yet.
std::optional<StatusReport> ask_settled_health(const std::filesystem::path& data_dir,
                                               const Configuration& configuration) {
  const auto deadline = std::chrono::steady_clock::now() + kFreshnessTimeout;
  for (;; std::this_thread::sleep_for(kFreshnessGrace)) {
    std::optional<StatusReport> report = ask_health(data_dir, kFreshnessTimeout);
    if (!report || !reports_no_quorum(*report, configuration) || std::chrono::steady_clock::now() >= deadline)
      return report;
  }
}

}  // namespace

// Unauthenticated peers may crowd out an anonymous query, so this also asks with a client's key.
std::optional<std::string> who_still_answers(const ClusterDir& cluster, const std::set<ReplicaId>& convicted) {
  constexpr const char* kUnnamed = "replicas of the old group still answer";
  if (is_stopped(cluster)) return std::nullopt;
  if (answers_anonymous_query(cluster, kFreshnessTimeout)) return kUnnamed;
  if (!local_client_name(cluster.dir, cluster.config.clients)) return std::nullopt;

  const GroupStatus group = ask_group(cluster, kFreshnessTimeout, false);
  if (group.later) {  // `convicted` is not about these members; the next attempt knows their configuration
    std::ignore = update_cluster_config(cluster.cluster_file(), *group.later);
    return kUnnamed;
  }
  std::set<ReplicaId> ids;
  for (const auto& [id, report] : group.reports) {
    if (!convicted.contains(id) || group.reports.size() >= cluster.quorums().quorum) ids.insert(id);
  }
  if (ids.empty()) return std::nullopt;
  return fmt::format("{} of the old group still {}", named_replicas(ids), ids.size() == 1 ? "answers" : "answer");
}

Freshness ask_freshness(const ClusterDir& cluster, ReplicaId owner, bool runs) {
  const std::optional<GroupStatus> group = ask_group_if_permitted(cluster);
  const ChainEntry latest = (group && group->later ? *group->later : cluster.config.chain()).latest();
  const Quorums quorums = latest.configuration.quorums();
  const bool quorum_answers = group && group->reports.size() >= quorums.quorum;
  Freshness freshness{.group_slot = latest.base, .is_live = runs || quorum_answers};
  if (group) freshness.group_slot = std::max(latest.base, group->reached(quorums, &StatusReport::executed));

  if (!runs) {
    if (!group) freshness.is_live = answers_anonymous_query(cluster, kFreshnessTimeout);
    freshness.is_cut_off = freshness.is_live && !quorum_answers;
    return freshness;
  }

  std::optional<StatusReport> own = ask_settled_health(cluster.replica_dir(owner), latest.configuration);
  if (!own && group && group->reports.contains(owner)) own = group->reports.at(owner);
  if (own) freshness.group_slot = std::max(freshness.group_slot, own->chosen);
  // A replica that repairs follows no slots, so it does not know how far the group is, and misses no peer.
  const bool follows_group = own && own->role != ReplicaRole::repairing;
  freshness.is_cut_off = follows_group ? reports_no_quorum(*own, latest.configuration) : !quorum_answers;
  return freshness;
}

}  // namespace breakwater
