#include "node/monitoring/shared_settings.hpp"

#include <fmt/format.h>

#include "crypto/hash/digest.hpp"
#include "node/host/store_identity.hpp"

namespace breakwater {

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
