#include "crypto/clients.hpp"

#include <algorithm>
#include <array>

namespace breakwater {

namespace {
constexpr std::array<std::string_view, 4> kRoleNames = {"desk", "operator", "coordinator", "reader"};  // by value
constexpr std::size_t kMaxStoredNameBytes = 16 * 1024;
}  // namespace

void encode(Writer& out, const PublicKeys& keys) { out.fixed(keys.key).fixed(keys.transport_key); }
PublicKeys decode_public_keys(Reader& in) { return {in.fixed<PublicKey>(), in.fixed<TransportPublicKey>()}; }

std::string_view name_of(ClientRole role) { return kRoleNames[static_cast<std::size_t>(role)]; }

std::optional<ClientRole> role_named(std::string_view name) {
  const auto found = std::ranges::find(kRoleNames, name);
  if (found == kRoleNames.end()) return std::nullopt;
  return static_cast<ClientRole>(found - kRoleNames.begin());
}

ClientRole decode_role(Reader& in) {
  const std::uint8_t role = in.u8();
  if (role < kRoleNames.size()) return static_cast<ClientRole>(role);
  in.fail();
  return ClientRole::reader;
}

void encode(Writer& out, const ClientEntry& client) {
  out.fixed(client.key).u8(static_cast<std::uint8_t>(client.role)).text(client.name).fixed(client.transport_key);
  out.u32(client.version.value).u8(client.is_revoked ? 1 : 0).u32(static_cast<std::uint32_t>(client.earlier.size()));
  for (const PublicKeys& keys : client.earlier) encode(out, keys);
}

ClientEntry decode_client(Reader& in) {
  ClientEntry client{in.fixed<PublicKey>(),          decode_role(in),      in.text(kMaxStoredNameBytes),
                     in.fixed<TransportPublicKey>(), KeyVersion(in.u32()), in.flag()};
  const std::size_t limit = std::min<std::size_t>(kMaxEarlierKeys, client.version.value);
  for (std::uint32_t left = in.count(limit, 2 * PublicKey::kSize); left > 0; --left) {
    client.earlier.push_back(decode_public_keys(in));
  }
  return client;
}

Clients::const_iterator client_named(const Clients& clients, std::string_view name) {
  return std::ranges::find_if(clients, [&](const auto& client) { return client.second.name == name; });
}

Clients initial_clients_of(const Clients& clients) {
  Clients initial;
  for (const auto& [id, client] : clients) {
    if (client.first_version() != KeyVersion(0)) continue;
    const PublicKeys first = client.earlier.empty() ? client.keys() : client.earlier.front();
    initial.emplace(id, ClientEntry{first.key, client.role, client.name, first.transport_key});
  }
  return initial;
}

bool merge(Clients& clients, const Clients& later) {
  const auto age = [](const ClientEntry& client) { return std::pair(client.version, client.is_revoked); };
  bool took_any = false;
  for (const auto& [id, client] : later) {
    const auto known = clients.find(id);
    if (known != clients.end() && age(known->second) >= age(client)) continue;
    clients.insert_or_assign(id, client);
    took_any = true;
  }
  return took_any;
}

}  // namespace breakwater
