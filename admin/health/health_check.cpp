#include "admin/health/health_check.hpp"

#include <algorithm>
#include <future>
#include <thread>

#include "admin/health/disputes.hpp"
#include "admin/health/local_findings.hpp"
#include "admin/interrupts.hpp"
#include "admin/process/hosts.hpp"
#include "admin/process/process.hpp"
#include "breakwater/booking.hpp"
#include "net/transport/resolver.hpp"
#include "node/last_error.hpp"
#include "node/monitoring/injected_faults.hpp"
#include "node/os/ports.hpp"
#include "sdk/client/cluster_client.hpp"

namespace breakwater {

Bytes probe_command() { return booking::encode(booking::Release{"breakwater-probe", UINT64_MAX}); }

ProbeResult send_probe(const ClusterDir& cluster, std::chrono::milliseconds timeout) {
  if (is_stopped(cluster)) return ProbeResult::not_sent;
  ClusterClient client(cluster, asking_client(cluster), nullptr, ClusterClient::kOne);
  std::optional<RequestOutcome> outcome;
  client.submit({probe_command()}, timeout, [&](const RequestOutcome& o) { outcome = o; });
  while (!outcome && !was_interrupted()) poll_clients({&client});
  if (!outcome || outcome->number == RequestNumber(0)) return ProbeResult::not_sent;
  if (outcome->status == ReplyStatus::key_refused) return ProbeResult::key_refused;
  return outcome->status == ReplyStatus::executed ? ProbeResult::answered : ProbeResult::unanswered;
}

// Polls until all replicas that answer have executed `slot`; on timeout, returns the rest. Updates `group`.
static std::set<ReplicaId> laggards_after(GroupStatus& group, SequenceNumber slot,
                                          const std::function<GroupStatus()>& poll) {
  constexpr std::chrono::milliseconds kTimeout{1500}, kPollInterval{100};
  const auto end = ClientProxy::Clock::now() + kTimeout;
  for (bool is_last = false;; group = poll()) {
    std::set<ReplicaId> laggards;
    for (const auto& [id, report] : group.reports) {
      if (report.executed < slot) laggards.insert(id);
    }
    if (laggards.empty() || is_last || was_interrupted()) return laggards;
    std::this_thread::sleep_for(kPollInterval);
    is_last = ClientProxy::Clock::now() >= end;
  }
}

// Notes the replicas without a report at whose address a connection opens, and those where it then hangs.
static void probe_ports(HealthCheck& health_check) {
  constexpr std::chrono::seconds kTimeout{2};
  std::multimap<ReplicaId, std::future<PortState>> probes;
  for (const ReplicaId id : health_check.group.late) {
    const Member& member = health_check.cluster.config.replicas.at(id);
    for (const std::string& address : known_addresses(member.host))
      probes.emplace(id, std::async(probe_port, address, member.client_port, kTimeout));
  }

  for (auto& [id, probe] : probes) {
    const PortState state = probe.get();
    if (state != PortState::unreachable) health_check.listening.insert(id);
    if (state == PortState::silent) health_check.hanging.insert(id);
  }
}

std::set<ReplicaId> marked_byzantine(const ClusterDir& cluster, const Configuration& configuration) {
  std::set<ReplicaId> ids;
  for (const auto& [id, member] : configuration.replicas) {
    if (cluster.config.fault_injection && is_marked_as_byzantine(cluster.replica_dir(id), configuration.number))
      ids.insert(id);
  }
  return ids;
}

HealthCheck HealthChecker::check(const ClusterDir& cluster, GroupStatus group, std::chrono::milliseconds timeout) {
  if (configuration_ != cluster.config.number) *this = {};
  configuration_ = cluster.config.number;
  const bool lacks_proof = !conflict_ || conflict_->evidence.empty();
  if (const auto begun = ClientProxy::Clock::now(); lacks_proof && begun >= next_search_) {
    if (auto found = find_conflict(cluster, Disputes(group, cluster.config), timeout)) conflict_ = std::move(found);
    next_search_ = begun + 20 * (ClientProxy::Clock::now() - begun);
  }
  group.conflict = conflict_;
  HealthCheck health_check{
      cluster, cluster.config.number, asking_client(cluster), ProbeResult::not_tried, false, std::move(group), {}, {}};
  for (const auto& [id, member] : cluster.config.replicas) {
    if (health_check.group.reports.contains(id)) continue;
    health_check.processes[id] = process_of(cluster, member);
    if (health_check.processes[id] == ReplicaProcess::runs) {
      if (const auto problem = host_problem_of(cluster, id)) health_check.waits[id] = *problem;
    } else if (const auto error = last_error_of(cluster.replica_dir(id))) {
      health_check.errors[id] = *error;
    }
    if (is_known_to_have_no_address(member.host)) health_check.unresolved.insert(id);
    if (is_known_to_be_local(member.host) && is_listening(member)) health_check.listening.insert(id);
  }

  health_check.marked = marked_byzantine(cluster, cluster.config);
  health_check.local_findings = follower_findings(cluster.dir);
  return health_check;
}

HealthCheck run_health_check(const std::filesystem::path& dir, std::chrono::milliseconds timeout) {
  ClusterDir cluster = open_cluster(dir);
  const std::uint32_t on_file = cluster.config.number;
  const auto poll_timeout = std::min<std::chrono::milliseconds>(timeout, std::chrono::seconds(3));
  const auto poll = [&] { return ask_and_follow_group(cluster, poll_timeout, true); };
  const GroupStatus before = poll();
  const ProbeResult probe = send_probe(cluster, timeout);
  GroupStatus group = poll();
  const auto reached = [&](const GroupStatus& g) { return g.reached(cluster.quorums(), &StatusReport::executed); };
  const bool has_progressed = before.reports.size() >= cluster.quorums().weak && reached(group) > reached(before);
  const std::set<ReplicaId> laggards =
      probe == ProbeResult::answered ? laggards_after(group, reached(group), poll) : std::set<ReplicaId>();
  HealthCheck health_check = HealthChecker().check(cluster, std::move(group), poll_timeout);
  health_check.configuration_on_file = on_file;
  health_check.probe = probe;
  health_check.has_progressed = has_progressed;
  health_check.laggards = laggards;
  probe_ports(health_check);
  return health_check;
}

}  // namespace breakwater
