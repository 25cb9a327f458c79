// A configuration: a group's members, their keys, its engine, protocol version and settings. It never changes; a group
// moves to a new one instead (docs/design/reconfig.md, "Configurations").
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "crypto/roster.hpp"
#include "replica/engine_descriptor.hpp"

namespace breakwater {

inline constexpr std::size_t kMaxHostBytes = 255;
inline constexpr std::uint32_t kMaxReplicas = Quorums::kIdLimit;

// What a configuration says about a member's past (docs/design/pbft.md, "A conviction belongs to the member").
enum class Standing : std::uint8_t {
  ordinary,
  convicted,  // in an earlier configuration
  cleared,    // it was replaced or pardoned, so evidence from earlier configurations does not count
};

struct Member {
  ReplicaId id;
  std::string host;
  std::uint16_t replica_port = 0, client_port = 0;
  PublicKey key;  // Ed25519
  TransportPublicKey transport_key;
  Standing standing = Standing::ordinary;

  PublicKeys keys() const { return {key, transport_key}; }
  void set_keys(const PublicKeys& keys) {
    key = keys.key;
    transport_key = keys.transport_key;
  }
  // True for a member without keys, because it was absent from a reconfiguration. A later one can give it keys.
  bool is_vacant() const { return key.is_zero(); }
  bool operator==(const Member&) const = default;
};

struct Configuration {
  std::uint32_t number = 1;
  std::string engine;                                       // the name of an EngineDescriptor
  std::uint32_t protocol_version = kLatestProtocolVersion;  // "rules" in cluster.toml and in JSON
  ProtocolSettings protocol;
  std::map<ReplicaId, Member> replicas;
  ReplicaId first;  // the primary of view 0, or the first candidate

  // The caller guarantees that `engine` is known. That is true of every valid configuration.
  const EngineDescriptor& descriptor() const { return *find_engine(engine); }
  Quorums quorums() const;
  ExecutionSettings execution_settings() const {
    return {protocol.checkpoint_interval, protocol.service, protocol_version};
  }
  const Member* member(ReplicaId id) const;
  std::set<ReplicaId> with_standing(Standing standing) const;
  bool operator==(const Configuration&) const = default;
};

// Both format ids for error messages: "0, 1, 4". ids_of() gives "0 to 3" if there is no gap.
std::string listed(const std::set<ReplicaId>& ids);
std::string ids_of(const Configuration& configuration);

// Returns the error message about replicas whose program has another wire version.
std::string wire_version_error(const std::set<ReplicaId>& replicas);

// Returns the first setting that is out of range or contradicts another, as "NAME must ...". Nothing if all are valid.
std::optional<std::string> validation_error(const ProtocolSettings& settings, const EngineDescriptor& engine);
// Returns one line that says why no group can run in this configuration, or nothing.
std::optional<std::string> validation_error(const Configuration& configuration);

// Layout: number u32 | engine text | version u32 | each of all_settings() u64 | first u32 | count u32 | per member,
// ascending: id + 256 * standing u32, host text, two ports u16, key 32, transport key 32.
void encode(Writer& out, const Configuration& configuration);
// Fails the reader unless the bytes are canonical. The result may still be invalid.
Configuration decode_configuration(Reader& in);

// Returns the members that change their address. Nobody can ask such a member's old process for the last slot, because
// the new process has taken over its id.
std::set<ReplicaId> moved_members(const Configuration& from, const Configuration& to);

}  // namespace breakwater
