// A group's clients: their public keys, names and roles.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "breakwater/state_machine.hpp"
#include "core/ids.hpp"
#include "crypto/transport_key.hpp"

namespace breakwater {

inline constexpr ClientId kLastClient{0xFFFE'FFFF};  // higher ids are for learners and anonymous peers
inline constexpr std::size_t kMaxEarlierKeys = 1000;

// The public keys of a client or a replica: one to sign with, and one for its connections.
struct PublicKeys {
  PublicKey key;
  TransportPublicKey transport_key;
  auto operator<=>(const PublicKeys&) const = default;
};
void encode(Writer& out, const PublicKeys& keys);
PublicKeys decode_public_keys(Reader& in);

std::string_view name_of(ClientRole role);
std::optional<ClientRole> role_named(std::string_view name);
ClientRole decode_role(Reader& in);

// One client of the group. Only a client that the group was created with has keys of version 0: its first ones.
struct ClientEntry {
  PublicKey key;
  ClientRole role;
  std::string name = {};  // "operator", "desk-1"
  TransportPublicKey transport_key = {};
  KeyVersion version = {};
  bool is_revoked = false;
  std::vector<PublicKeys> earlier = {};  // the keys of the preceding versions, oldest first; they verify old requests

  PublicKeys keys() const { return {key, transport_key}; }
  bool is_live_operator() const { return role == ClientRole::operator_role && !is_revoked; }
  KeyVersion first_version() const { return KeyVersion(version.value - static_cast<std::uint32_t>(earlier.size())); }
  bool operator==(const ClientEntry&) const = default;
};
void encode(Writer& out, const ClientEntry& client);
ClientEntry decode_client(Reader& in);

using Clients = std::map<ClientId, ClientEntry>;
Clients::const_iterator client_named(const Clients& clients, std::string_view name);
// Returns only the clients that the group was created with, each with its first keys.
Clients initial_clients_of(const Clients& clients);
// Copies the newer entries of `later` into `clients`. An older entry never replaces a newer one. True if any changed.
bool merge(Clients& clients, const Clients& later);

}  // namespace breakwater
