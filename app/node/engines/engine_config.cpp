#include "app/node/engines/engine_config.hpp"

#include <fmt/format.h>

#include "crypto/hash/digest.hpp"
#include "crypto/transport_key.hpp"
#include "sdk/verify/verification_config.hpp"

namespace breakwater {

pbft::Config pbft_config(const Digest& group, const ChainEntry& chain_entry, ReplicaId self) {
  const ProtocolSettings& p = chain_entry.configuration.protocol;
  pbft::Config config = audit::verification_config(group, chain_entry);
  config.self = self;
  config.secret = random_u64();
  config.archive_retention = p.archive_retention;
  config.pipeline = p.pipeline;
  config.max_clock_skew_us = std::uint64_t{p.max_clock_skew_ms} * 1000;
  config.rollback_detection_ticks = p.ticks(1200);  // idle peers send their status every second
  config.tick_us = std::uint64_t{1000} * p.tick_ms;
  config.view_change_timeout_ticks = p.ticks(p.view_change_timeout_ms);
  config.view_change_timeout_cap_ticks = p.ticks(p.view_change_timeout_cap_ms);
  config.primary_term_ticks = p.ticks(p.primary_term_ms);
  config.status_interval_ticks = p.ticks(100);
  config.idle_status_interval_ticks = p.ticks(1000);
  return config;
}

raft::Config raft_config(const ChainEntry& chain_entry, ReplicaId self) {
  const ProtocolSettings& p = chain_entry.configuration.protocol;
  constexpr std::uint32_t kRaftEntriesPerSlot = 4;  // an entry takes about a quarter of the time of a PBFT slot
  raft::Config config;
  config.quorums = chain_entry.configuration.quorums();
  config.base = chain_entry.base;
  config.self = self;
  config.checkpoint_interval = p.checkpoint_interval;
  config.log_window = p.log_window;
  config.archive_retention = p.archive_retention;
  config.max_batch_requests = p.max_batch_requests;
  config.pipeline = kRaftEntriesPerSlot * p.pipeline;
  config.tick_us = std::uint64_t{1000} * p.tick_ms;
  config.election_timeout_ticks = p.ticks(p.election_timeout_ms);
  config.heartbeat_ticks = p.ticks(p.heartbeat_ms);
  config.max_clock_skew_us = std::uint64_t{p.max_clock_skew_ms} * 1000;
  return config;
}

StoreIdentity store_identity(const ClusterConfig& cluster, ReplicaId self) {
  const Configuration& first = cluster.history ? cluster.history->entries().front().configuration : cluster;
  const ProtocolSettings& p = first.protocol;
  Rules rules = {{"engine", first.engine},
                 {"rules", std::to_string(first.rules)},
                 {"replicas", std::to_string(first.replicas.size())},
                 {"checkpoint_interval", std::to_string(p.checkpoint_interval)},
                 {"log_window", std::to_string(p.log_window)},
                 {"max_batch_requests", std::to_string(p.max_batch_requests)}};
  for (const ServiceSetting& setting : {booking::kMaxHoldSeconds, booking::kMaxHoldsPerClient, booking::kMaxSuites,
                                        kIdempotencyWindow, kIdempotencyTableBytes})
    rules[std::string(setting.name)] = std::to_string(p.service.get(setting));
  if (cluster.service != kBookingService) rules["service"] = cluster.service;  // so that peers compare it too
  if (const auto& [slot, root] = cluster.first_state; slot.value > 0)
    rules["first state"] = fmt::format("{} {}", slot.value, to_hex(root.view()));
  if (p.operators_needed > 1) rules["operators_needed"] = std::to_string(p.operators_needed);
  for (const auto& [id, client] : initial_clients_of(cluster.clients)) {
    rules[fmt::format("client {}", id.value)] = fmt::format("{} {}", name_of(client.role), to_hex(client.key.view()));
  }
  return {cluster.cluster, self, std::move(rules), cluster.service};
}

std::uint32_t rules_fingerprint(const Rules& rules) {
  Writer out;
  for (const auto& [name, rule] : rules) out.text(name).text(rule);
  return Reader(hash("rules", out.take()).view()).u32();
}

}  // namespace breakwater
