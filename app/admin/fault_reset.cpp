#include "app/admin/fault_reset.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>

#include "app/admin/health/diagnosis.hpp"
#include "app/admin/process/link_faults.hpp"
#include "app/admin/process/process.hpp"
#include "app/admin/process/start.hpp"
#include "app/admin/reconfig/group_change.hpp"
#include "app/admin/stores/cluster_audit.hpp"
#include "core/text/named_replicas.hpp"

namespace breakwater {

namespace {

// It has lost its keys or its store, perhaps in an interrupted change.
bool must_be_replaced(const ClusterDir& cluster, const Member& member) {
  return member.is_vacant() || (has_local_data_dir(cluster, member) && has_lost_keys_or_store(cluster, member));
}

void start_stopped_replicas(OperatorSession& session) {
  const ClusterDir& cluster = session.cluster();
  std::set<ReplicaId> stopped;
  for (const auto& [id, member] : cluster.config.replicas) {
    const ReplicaProcess process = process_of(cluster, member);
    if (process == ReplicaProcess::gone && !must_be_replaced(cluster, member)) stopped.insert(id);
    if (const auto pid = replica_pid(cluster, id); pid && process == ReplicaProcess::suspended) ::kill(*pid, SIGCONT);
  }
  if (stopped.empty()) return;
  session.progress() << "starting " << named_replicas(stopped) << std::endl;
  StartedReplicas started(cluster, stopped, {});
  std::vector<std::string> exit_messages;
  // One that has missed a change of the group cannot answer before the links are healed.
  wait_for_answers(cluster, started, std::chrono::seconds(3), exit_messages);
  if (!exit_messages.empty()) throw UserError(exit_messages.front());
}

// Returns the replicas that did not confirm it.
std::set<ReplicaId> end_faults(const ClusterDir& cluster) {
  constexpr std::chrono::seconds kTimeout{3};
  const std::vector<ReplicaId> ids = cluster.quorums().ids();
  std::set<ReplicaId> unconfirmed = set_links(cluster, {}, kTimeout);
  unconfirmed.merge(set_strategies(cluster, {ids.begin(), ids.end()}, "", kTimeout));
  std::erase_if(unconfirmed, [&](ReplicaId id) { return must_be_replaced(cluster, *cluster.config.member(id)); });
  return unconfirmed;
}

GroupCommandError fork_error(const ClusterDir& cluster) {
  return refused(fmt::format(
      "the faults have ended, but the group has forked, and no reset can undo that; see '{}', and start a new cluster",
      command_for(cluster.dir, "audit")));
}

// The replicas forget a fork when their configuration ends. Their stores do not.
void expect_no_fork_in_stores(OperatorSession& session, const Program& program) {
  const ClusterDir& cluster = session.cluster();
  if (std::ranges::none_of(cluster.quorums().ids(), [&](ReplicaId id) { return cluster.has_store(id); })) return;
  session.progress() << "auditing the stores" << std::endl;
  if (audit_stores(cluster, [](ReplicaId, audit::Progress) {}, program).violated()) throw fork_error(cluster);
}

// Repeats `attempt` until it returns true. `what` is a clause that says what it waits for.
void retry_until(OperatorSession& session, std::string_view what, const std::function<bool()>& attempt) {
  session.progress() << "waiting until " << what << std::endl;
  for (const auto deadline = OperatorSession::Clock::now() + session.timeout(); !attempt();
       session.wait(std::chrono::milliseconds(200))) {
    if (OperatorSession::Clock::now() < deadline) continue;
    throw GroupCommandError(GroupCommandError::Reason::no_quorum,
                            fmt::format("the reset has not finished in time; see '{}', and run this command again",
                                        command_for(session.cluster().dir, "doctor")));
  }
}

// Waits until the group decides, and all members vote that can do so before a change. Returns the convicted ones.
std::set<ReplicaId> wait_for_all_votes(OperatorSession& session, std::string_view what) {
  std::set<ReplicaId> convicted;
  retry_until(session, what, [&] {
    const HealthCheck check = run_health_check(session.cluster().dir, std::chrono::seconds(5));
    if (diagnose(check).verdict == Diagnosis::Verdict::forked) throw fork_error(check.cluster);
    convicted = check.group.convicted(check.cluster.config);
    const auto takes_part = [&](const auto& entry) {
      const auto& [id, member] = entry;
      return check.group.voting().contains(id) || check.group.far_ahead.contains(id) ||
             must_be_replaced(check.cluster, member);
    };
    return check.probe == ProbeResult::answered && std::ranges::all_of(check.cluster.config.replicas, takes_part);
  });
  return convicted;
}

}  // namespace

std::set<ReplicaId> reset_faults(OperatorSession& session, const Program& program) {
  const ClusterDir& cluster = session.cluster();
  retry_until(session, "all lies have ended, and all links are healed", [&] {
    start_stopped_replicas(session);
    return end_faults(cluster).empty();
  });
  expect_no_fork_in_stores(session, program);
  std::set<ReplicaId> convicted = wait_for_all_votes(session, "the group decides, and all replicas vote");

  ChangeOptions change;
  for (const auto& [id, member] : cluster.config.replicas)
    (must_be_replaced(cluster, member) ? change.replace : change.pardon).push_back(id.value);
  if (!change.pardon.empty()) change.lead = change.pardon.front();
  forget_change(cluster);  // replicas may have lied again since an interrupted reset
  change_group(session, change, [](const PlannedChange&) { return true; });
  wait_for_all_votes(session, "all replicas vote in the new configuration");
  return convicted;
}

}  // namespace breakwater
