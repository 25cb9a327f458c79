#include "app/admin/process/link_faults.hpp"

#include <fmt/format.h>

#include "app/admin/health/group_status.hpp"
#include "sdk/client/cluster_client.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater {

namespace {

constexpr auto kPause = std::chrono::milliseconds(100);  // before a replica that has not answered is told again

std::set<ReplicaId> send_link_faults(const ClusterDir& cluster, const std::map<ReplicaId, SetLinkFaults>& requests,
                                     std::chrono::milliseconds timeout) {
  if (!cluster.config.fault_injection) {
    throw UserError(
        fmt::format("changing links needs fault_injection = true in {}; make such a cluster with 'breakwater init "
                    "--fault-injection'",
                    cluster.cluster_file().string()));
  }
  ClusterClient client(
      cluster, local_client_name(cluster.dir, cluster.config.clients, ClientRole::operator_role).value_or("operator"));
  std::set<ReplicaId> waiting;
  for (const auto& [id, request] : requests) {
    const Member& member = cluster.config.replicas.at(id);
    if (!member.is_vacant() && process_of(cluster, member) != ReplicaProcess::gone) waiting.insert(id);
  }
  if (waiting.empty()) throw UserError("none of these replicas runs; start them with: " + start_command(cluster));
  const auto deadline = ClientProxy::Clock::now() + timeout;
  for (auto next = ClientProxy::Clock::now(); !waiting.empty() && ClientProxy::Clock::now() < deadline;) {
    if (ClientProxy::Clock::now() >= next) {
      for (const ReplicaId id : waiting) client.transport().send(id, encode_frame(requests.at(id)));
      next += kPause;
    }
    // This connection asks nothing else, so a report confirms the request.
    client.transport().poll(std::chrono::milliseconds(10), [&](ReplicaId from, ByteView frame) {
      const auto answer = decode_answer_frame(frame);
      if (answer && std::holds_alternative<StatusReport>(*answer)) waiting.erase(from);
    });
  }
  return waiting;
}

}  // namespace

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
  std::vector<ReplicaId> ids = cluster.quorums().ids();
  ids.push_back(kAllClients);
  return set_links(cluster, {ids.begin(), ids.end()}, {ids.begin(), ids.end()}, fault, timeout);
}

}  // namespace breakwater
