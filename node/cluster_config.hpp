// cluster.toml: the public description of a harbor. Comments in that file explain the settings.
#pragma once

#include <expected>
#include <filesystem>
#include <map>
#include <string>

#include "crypto/roster.hpp"
#include "net/transport.hpp"
#include "node/engine_kind.hpp"
#include "replica/application.hpp"

namespace breakwater {

// A user's mistake or a broken environment: one line that names the problem and the fix. The exit code is 2.
struct ConfigError {
  std::string message;
};

struct ReplicaEntry {
  ReplicaId id;
  std::string host;
  std::uint16_t replica_port = 0, client_port = 0;
  PublicKey key;  // Ed25519
  CurvePublicKey curve_key;
};

struct ClientConfigEntry {
  ClientId id;
  std::string name;  // "operator", "desk-1"
  ClientRole role;
  PublicKey key;
  CurvePublicKey curve_key;
};

// Protocol settings every replica must share, with their defaults. The file holds only those of its engine.
struct ProtocolSettings {
  std::uint64_t checkpoint_interval = 128;  // K, in slots
  std::uint64_t log_window = 512;           // L, in slots: a multiple of K, at least 2K
  std::uint32_t max_batch_requests = 64;
  std::uint32_t pipeline = 8;  // outstanding sequence numbers of the primary or leader
  std::uint32_t tick_ms = 10;
  std::uint64_t archive_retention = 1000000;  // decided slots kept, at least 100,000
  std::uint64_t archive_mib = 16384;          // the most disk space that those slots may take
  // PBFT only
  std::uint32_t view_change_timeout_ms = 2000;
  std::uint32_t view_change_timeout_cap_ms = 30000;
  std::uint32_t max_clock_skew_ms = 5000;
  std::uint32_t verify_threads = 0;  // 0: inline
  std::uint64_t lowest_request = 0;  // of every client; a restore raises it
  // Raft only
  std::uint32_t election_timeout_ms = 1000;
  std::uint32_t heartbeat_ms = 100;
  // Both engines: the rules that decide the results of bookings.
  ServiceRules service;

  // Converts milliseconds to ticks, rounding up to at least one.
  std::uint64_t ticks(std::uint64_t ms) const { return ms <= tick_ms ? 1 : (ms + tick_ms - 1) / tick_ms; }
};

// Switches safeguards off or on to measure what each costs. Only `breakwater bench` writes this section. It is absent
// if all settings are false.
struct BenchSettings {
  bool insecure_unsigned_votes = false;     // PBFT: nothing that a replica says is signed or checked
  bool insecure_unsigned_requests = false;  // PBFT: clients do not sign, and nobody checks
  bool signed_requests = false;             // Raft: clients sign, and the leader checks
  bool in_memory = false;                   // stores end with their processes; nothing is synced

  bool operator==(const BenchSettings&) const = default;
  // Returns one line that says why this harbor is insecure, or an empty string if it is not.
  std::string warning() const;
};

struct ClusterConfig {
  Digest cluster;      // random, fixed at init
  std::string engine;  // the name of a row of kEngineKinds
  bool fault_injection = false;
  BenchSettings bench;
  ProtocolSettings protocol;
  TransportLimits limits;
  std::map<ReplicaId, ReplicaEntry> replicas;
  std::map<ClientId, ClientConfigEntry> clients;

  // The caller guarantees that `engine` is known. That is true of every parsed configuration.
  const EngineKind& kind() const { return *engine_kind(engine); }
  Quorums quorums() const { return kind().quorums(static_cast<std::uint32_t>(replicas.size())); }
  Roster roster() const;
  GroupRules group_rules() const;
  const ClientConfigEntry* client_named(const std::string& name) const;
};

// Returns the role's name in cluster.toml.
std::string_view name_of(ClientRole role);

// Errors name the file, the key and the fix. Unknown keys are refused.
std::expected<ClusterConfig, ConfigError> parse_cluster_config(const std::string& toml_text,
                                                               const std::string& file_name);
std::expected<ClusterConfig, ConfigError> load_cluster_config(const std::filesystem::path& file);
std::string to_toml(const ClusterConfig& config);
// Replaces the file atomically: a reader sees the old file or the new one, even after a power loss.
std::expected<void, ConfigError> save_cluster_config(const std::filesystem::path& file, const ClusterConfig& config);

// Makes file creations and renames in `directory` durable.
bool sync_directory(const std::filesystem::path& directory);

// A secret key file: two lines, "ed25519 <hex seed>" and "curve <hex secret>"; mode 0600 or it is refused.
struct SecretKeys {
  FixedBytes<struct SeedTag, 32> seed;
  CurveSecretKey curve;
};
std::expected<SecretKeys, ConfigError> load_secret_keys(const std::filesystem::path& file);
// Creates a new file, which is durable when this returns.
std::expected<void, ConfigError> write_secret_keys(const std::filesystem::path& file, const SecretKeys& keys);

}  // namespace breakwater
