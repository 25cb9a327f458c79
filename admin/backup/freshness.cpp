#include "admin/backup/freshness.hpp"

#include <algorithm>
#include <thread>

#include "admin/health/group_status.hpp"
#include "admin/reconfig/operator_session.hpp"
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
bool group_still_answers(const ClusterDir& cluster) {
  if (is_stopped(cluster)) return false;
  if (answers_anonymous_query(cluster, kFreshnessTimeout)) return true;
  return local_client_name(cluster.dir, cluster.config.clients) &&
         !ask_group(cluster, kFreshnessTimeout, false).reports.empty();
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
    freshness.is_cut_off = freshness.is_live;
    return freshness;
  }

  std::optional<StatusReport> own = ask_settled_health(cluster.replica_dir(owner), latest.configuration);
  if (!own && group && group->reports.contains(owner)) own = group->reports.at(owner);
  if (own) freshness.group_slot = std::max(freshness.group_slot, own->chosen);
  freshness.is_cut_off = own ? reports_no_quorum(*own, latest.configuration) : !quorum_answers;
  return freshness;
}

}  // namespace breakwater
