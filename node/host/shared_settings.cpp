#include "node/host/shared_settings.hpp"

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

std::map<std::string, std::string> shared_settings(const ClusterConfig& file, const Configuration& present) {
  std::map<std::string, std::string> settings;
  const auto add = [&](std::string_view name, const auto& value) { settings.emplace(name, fmt::to_string(value)); };
  const auto checksum = [](const Writer& all) { return to_hex(hash("settings", all.bytes()).view().first(4)); };
  add("id", to_hex(file.cluster.view()));
  add("service", file.service);
  add("engine", present.engine);
  add("rules", present.protocol_version);
  add("replicas", present.replicas.size());
  add("fault_injection", file.fault_injection);
  add("first_slot", file.first_state.slot.value + 1);
  add("first_state", to_hex(file.first_state.root.view()));
  add("high_water_mark", file.limits.high_water_mark);
  add("replica_message_bytes", file.limits.replica_message_bytes);
  add("client_message_bytes", file.limits.client_message_bytes);
  add("handshake_ms", file.limits.handshake_ms);
  add("linger_ms", file.limits.linger_ms);
  for (const Setting& setting : all_settings()) add(setting.name, setting.get(present.protocol));
  for (const auto& [id, m] : present.replicas) {
    add(fmt::format("replica {}", id.value),
        fmt::format("{} (ports {} and {}, key checksum {})", m.host, m.replica_port, m.client_port,
                    checksum(Writer().fixed(m.key).fixed(m.transport_key))));
  }
  Writer clients;
  for (const auto& [id, c] : initial_clients_of(file.clients))
    clients.u32(id.value).text(c.name).text(name_of(c.role)).fixed(c.key).fixed(c.transport_key);
  add("the checksum of [[client]]", checksum(clients));
  if (present.number > 1) add("the checksum of the first configuration", checksum_for_peers(file));
  return settings;
}

}  // namespace breakwater
