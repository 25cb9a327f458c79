#include "lab/live/fault_commands.hpp"

#include <fmt/format.h>

#include "admin/health/group_status.hpp"
#include "lab/adversary/strategies.hpp"
#include "sdk/client/cluster_client.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater {

namespace {

// Returns the running replicas that did not confirm. Throws UserError, also if none runs.
std::set<ReplicaId> send_to_running(const ClusterDir& cluster, std::map<ReplicaId, Bytes> frames,
                                    std::chrono::milliseconds timeout) {
  const bool is_for_one = frames.size() == 1;
  const ReplicaId first = is_for_one ? frames.begin()->first : ReplicaId();
  std::erase_if(frames, [&](const auto& frame) {
    const Member& member = cluster.config.replicas.at(frame.first);
    return member.is_vacant() || process_of(cluster, member) == ReplicaProcess::gone;
  });
  if (frames.empty() && is_for_one) {
    throw UserError(fmt::format("replica {} does not run; start it with: {}", first.value,
                                command_for(cluster.dir, fmt::format("start --id {} --detach", first.value))));
  }
  if (frames.empty()) throw UserError("none of these replicas runs; start them with: " + start_command(cluster));
  const auto deadline = ClientProxy::Clock::now() + timeout;
  const auto confirmed = send_faults(cluster, frames, [&] { return ClientProxy::Clock::now() < deadline; });
  std::set<ReplicaId> unconfirmed;
  for (const auto& [id, frame] : frames) {
    if (!confirmed.contains(id)) unconfirmed.insert(id);
  }
  return unconfirmed;
}

}  // namespace

void expect_fault_injection(const ClusterDir& cluster, std::string_view what) {
  if (cluster.config.fault_injection) return;
  throw UserError(
      fmt::format("{} needs fault_injection = true in {}; start a new cluster that has it: "
                  "breakwater start --detach --dir NEW_DIR --fault-injection",
                  what, cluster.cluster_file().string()));
}

std::map<ReplicaId, StatusReport> send_faults(const ClusterDir& cluster, const std::map<ReplicaId, Bytes>& frames,
                                              const std::function<bool()>& keeps_waiting) {
  constexpr auto kPause = std::chrono::milliseconds(100);  // before an unconfirmed frame is sent again
  const auto name = local_client_name(cluster.dir, cluster.config.clients, ClientRole::operator_role);
  ClusterClient client(cluster, name.value_or("operator"));
  std::map<ReplicaId, StatusReport> reports;
  for (auto next = ClientProxy::Clock::now(); reports.size() < frames.size() && keeps_waiting();) {
    if (ClientProxy::Clock::now() >= next) {
      for (const auto& [id, frame] : frames) {
        if (!reports.contains(id)) client.transport().send(id, frame);
      }
      next = ClientProxy::Clock::now() + kPause;
    }
    // This connection asks nothing else, so a report confirms the request.
    reports.merge(poll_reports(client, std::chrono::milliseconds(10)));
    std::erase_if(reports, [&](const auto& report) { return !frames.contains(report.first); });
  }
  return reports;
}

std::set<ReplicaId> send_link_faults(const ClusterDir& cluster, const std::map<ReplicaId, SetLinkFaults>& requests,
                                     std::chrono::milliseconds timeout) {
  expect_fault_injection(cluster, "changing links");
  std::map<ReplicaId, Bytes> frames;
  for (const auto& [id, request] : requests) frames[id] = encode_frame(request);
  return send_to_running(cluster, std::move(frames), timeout);
}

std::set<ReplicaId> set_strategies(const ClusterDir& cluster, const std::set<ReplicaId>& ids,
                                   const std::string& strategy, std::chrono::milliseconds timeout) {
  expect_fault_injection(cluster, "changing a strategy");
  if (const auto parsed = adversary::parse_strategy(strategy, cluster.config); !strategy.empty() && !parsed)
    throw UserError(parsed.error());
  std::map<ReplicaId, Bytes> frames;
  for (const ReplicaId id : ids) {
    if (cluster.config.member(id) == nullptr)
      throw UserError(fmt::format("there is no replica {}; name one of {}", id.value, ids_of(cluster.config)));
    frames[id] = encode_frame(SetFaults{.strategy = strategy});
  }
  return send_to_running(cluster, std::move(frames), timeout);
}

std::set<ReplicaId> set_links(const ClusterDir& cluster, const std::set<ReplicaId>& one,
                              const std::set<ReplicaId>& other, LinkFault fault, std::chrono::milliseconds timeout) {
  std::map<ReplicaId, SetLinkFaults> requests;
  for (const ReplicaId a : one) {
    for (const ReplicaId b : other) {
      if (a == b) continue;
      if (std::max(a, b) == kAllClients) requests[std::min(a, b)].clients = fault;
      else requests[a].links[b] = requests[b].links[a] = fault;
    }
  }
  return send_link_faults(cluster, requests, timeout);
}

std::set<ReplicaId> set_links(const ClusterDir& cluster, LinkFault fault, std::chrono::milliseconds timeout) {
  std::set<ReplicaId> all{kAllClients};
  for (const ReplicaId id : cluster.quorums().ids()) all.insert(id);
  return set_links(cluster, all, all, fault, timeout);
}

}  // namespace breakwater
