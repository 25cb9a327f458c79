#include "app/admin/process/link_faults.hpp"

#include "app/admin/health/group_status.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater {

namespace {

constexpr auto kPause = std::chrono::milliseconds(100);  // before a replica that has not answered is told again

std::set<ReplicaId> tell(const Harbor& harbor, const std::map<ReplicaId, LinkOrder>& orders,
                         std::chrono::milliseconds timeout) {
  if (!harbor.config.fault_injection) {
    throw UserError("changing links needs fault_injection = true in " + harbor.cluster_file().string() +
                    "; make such a harbor with 'breakwater init --fault-injection'");
  }
  HarborClient client(harbor,
                      client_here(harbor.dir, harbor.config.clients, ClientRole::operator_role).value_or("operator"));
  std::set<ReplicaId> waiting;
  for (const auto& [id, order] : orders) {
    const Member& member = harbor.config.replicas.at(id);
    if (!member.is_vacant() && process_of(harbor, member) != ReplicaProcess::gone) waiting.insert(id);
  }
  if (waiting.empty()) throw UserError("none of these replicas runs; start them with: " + start_command(harbor));
  const auto deadline = Client::Clock::now() + timeout;
  for (auto next = Client::Clock::now(); !waiting.empty() && Client::Clock::now() < deadline;) {
    if (Client::Clock::now() >= next) {
      for (const ReplicaId id : waiting) client.transport().send(id, encode_frame(orders.at(id)));
      next += kPause;
    }
    // This connection asks nothing else, so a report confirms the order.
    client.transport().poll(std::chrono::milliseconds(10), [&](ReplicaId from, ByteView frame) {
      const auto answer = decode_answer_frame(frame);
      if (answer && std::holds_alternative<StatusReport>(*answer)) waiting.erase(from);
    });
  }
  return waiting;
}

}  // namespace

std::set<ReplicaId> set_links(const Harbor& harbor, const std::set<ReplicaId>& one, const std::set<ReplicaId>& other,
                              LinkFault fault, std::chrono::milliseconds timeout) {
  std::map<ReplicaId, LinkOrder> orders;
  for (const ReplicaId a : one) {
    for (const ReplicaId b : other) {
      if (a == b) continue;
      if (std::max(a, b) == kAllClients) orders[std::min(a, b)].clients = fault;
      else orders[a].links[b] = orders[b].links[a] = fault;
    }
  }
  return tell(harbor, orders, timeout);
}

std::set<ReplicaId> set_links(const Harbor& harbor, LinkFault fault, std::chrono::milliseconds timeout) {
  std::vector<ReplicaId> ids = harbor.quorums().ids();
  ids.push_back(kAllClients);
  return set_links(harbor, {ids.begin(), ids.end()}, {ids.begin(), ids.end()}, fault, timeout);
}

}  // namespace breakwater
