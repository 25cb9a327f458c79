#include "node/host/store_identity.hpp"

#include <fmt/format.h>

#include "crypto/hash/digest.hpp"

namespace breakwater {

StoreIdentity store_identity(const ClusterConfig& cluster, ReplicaId self) {
  const Configuration& first = cluster.history ? cluster.history->entries().front().configuration : cluster;
  const ProtocolSettings& p = first.protocol;
  SharedSettings settings = {{"engine", first.engine},
                             {"rules", std::to_string(first.protocol_version)},
                             {"replicas", std::to_string(first.replicas.size())},
                             {"checkpoint_interval", std::to_string(p.checkpoint_interval)},
                             {"log_window", std::to_string(p.log_window)},
                             {"max_batch_requests", std::to_string(p.max_batch_requests)}};
  for (const ServiceSetting& setting : {booking::kMaxHoldSeconds, booking::kMaxHoldsPerClient, booking::kMaxSuites,
                                        kIdempotencyWindow, kIdempotencyTableBytes})
    settings[std::string(setting.name)] = std::to_string(p.service.get(setting));
  if (cluster.service != kBookingService) settings["service"] = cluster.service;  // so that peers compare it too
  // A change of the group is valid only if its engine is known, so all members must know the same engines. The
  // store format leaves the key out for a program that has only PBFT and Raft.
  constexpr std::size_t kBuiltInEngines = 2;
  if (engines().size() != kBuiltInEngines) settings["engines"] = engine_names("");
  if (const auto& [slot, root] = cluster.first_state; slot.value > 0)
    settings["first state"] = fmt::format("{} {}", slot.value, to_hex(root.view()));
  if (p.operators_needed > 1) settings["operators_needed"] = std::to_string(p.operators_needed);
  for (const auto& [id, client] : initial_clients_of(cluster.clients)) {
    settings[fmt::format("client {}", id.value)] =
        fmt::format("{} {}", name_of(client.role), to_hex(client.key.view()));
  }
  return {cluster.cluster, self, std::move(settings), cluster.service};
}

std::uint32_t checksum_for_peers(const ClusterConfig& cluster) {
  Writer out;
  for (const auto& [name, setting_value] : store_identity(cluster, {}).settings) out.text(name).text(setting_value);
  if (cluster.switches() != 0) out.u8(cluster.switches());
  return Reader(hash("rules", out.take()).view()).u32();
}

}  // namespace breakwater
