#include "replica/reconfig/configuration.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <ranges>

#include "crypto/keys.hpp"

namespace breakwater {

namespace {

bool is_plain_host(const std::string& host) {
  const auto is_plain = [](char c) { return c > ' ' && c <= '~' && c != '"' && c != '\\'; };
  return !host.empty() && host.size() <= kMaxHostBytes && std::ranges::all_of(host, is_plain);
}

std::optional<std::string> members_error(const std::map<ReplicaId, Member>& members) {
  std::set<std::pair<std::string, std::uint16_t>> addresses;
  std::set<PublicKey> keys;
  std::set<TransportPublicKey> transport_keys;
  for (const auto& [id, member] : members) {
    const std::string name = fmt::format("replica {}", id.value);
    if (id.value >= kMaxReplicas) return fmt::format("{} must have an id below {}", name, kMaxReplicas);
    if (!is_plain_host(member.host)) return fmt::format("{} needs the name or the address of a host", name);
    for (const std::uint16_t port : {member.replica_port, member.client_port}) {
      if (port == 0 || !addresses.emplace(member.host, port).second) {
        return fmt::format("{} cannot have port {} on {}; choose another", name, port, member.host);
      }
    }
    if (member.keys() == PublicKeys{}) continue;
    if (member.key.is_zero() || member.transport_key.is_zero() || !keys.insert(member.key).second ||
        !transport_keys.insert(member.transport_key).second) {
      return fmt::format("{} needs keys of its own", name);
    }
    if (!are_valid(member.keys())) return fmt::format("{} has a key that is not a valid Ed25519 public key", name);
  }
  return std::nullopt;
}

}  // namespace

Quorums Configuration::quorums() const {
  std::set<ReplicaId> ids;
  for (const auto& [id, member] : replicas) ids.insert(id);
  return descriptor().quorums(static_cast<std::uint32_t>(ids.size())).among(ids, first);
}

const Member* Configuration::member(ReplicaId id) const {
  const auto found = replicas.find(id);
  return found == replicas.end() ? nullptr : &found->second;
}

std::set<ReplicaId> Configuration::with_standing(Standing standing) const {
  std::set<ReplicaId> ids;
  for (const auto& [id, member] : replicas) {
    if (member.standing == standing) ids.insert(id);
  }
  return ids;
}

std::string listed(const std::set<ReplicaId>& ids) {
  return fmt::format("{}", fmt::join(ids | std::views::transform(&ReplicaId::value), ", "));
}

std::string ids_of(const Configuration& configuration) {
  const std::vector<ReplicaId> ids = configuration.quorums().ids();
  const bool has_no_gap = ids.back().value - ids.front().value + 1 == ids.size();
  if (has_no_gap) return fmt::format("{} to {}", ids.front().value, ids.back().value);
  return listed(std::set(ids.begin(), ids.end()));
}

std::string wire_version_error(const std::set<ReplicaId>& replicas) {
  return fmt::format(
      "this program is Breakwater {}, and cannot talk to the other version that runs on {} {}; stop all replicas, "
      "install one version everywhere, and start them again",
      version(), replicas.size() == 1 ? "replica" : "replicas", listed(replicas));
}

std::optional<std::string> validation_error(const ProtocolSettings& p, const EngineDescriptor& engine) {
  for (const Setting& setting : all_settings()) {
    const std::uint64_t value = setting.get(p);
    if (value < setting.low || value > setting.high) return fmt::format("{} {}", setting.name, setting.range());
    if (!engine.has(setting) && value != setting.get({}))
      return fmt::format("{} is not a setting of {}", setting.name, engine.name);
  }
  if (p.log_window % p.checkpoint_interval != 0 || p.log_window < 2 * p.checkpoint_interval) {
    return "log_window must be a multiple of checkpoint_interval, at least twice as large";
  }
  return engine.settings_error != nullptr ? engine.settings_error(p) : std::nullopt;
}

std::optional<std::string> validation_error(const Configuration& c) {
  const EngineDescriptor* const engine = find_engine(c.engine);
  if (engine == nullptr) return fmt::format("the engine must be {}", engine_names());
  if (c.replicas.size() < engine->min_replicas) {
    return fmt::format("a {} group needs at least {} replicas ({})", c.engine, engine->min_replicas, engine->size_hint);
  }
  if (c.protocol_version < kOldestProtocolVersion)
    return fmt::format("the protocol version must be {} or later", kOldestProtocolVersion);
  if (!c.replicas.contains(c.first)) return fmt::format("replica {} is not a member, so it cannot lead", c.first.value);
  if (auto fault = members_error(c.replicas)) return fault;
  return validation_error(c.protocol, *engine);
}

void encode(Writer& out, const Configuration& c) {
  out.u32(c.number).text(c.engine).u32(c.protocol_version);
  for (const Setting& setting : all_settings()) out.u64(setting.get(c.protocol));
  out.u32(c.first.value).u32(static_cast<std::uint32_t>(c.replicas.size()));
  for (const auto& [id, m] : c.replicas) {
    out.u32(id.value + 256 * static_cast<std::uint32_t>(m.standing));
    out.text(m.host).u16(m.replica_port).u16(m.client_port).fixed(m.key).fixed(m.transport_key);
  }
}

Configuration decode_configuration(Reader& in) {
  constexpr std::size_t kMaxEngineName = 32, kMinMemberBytes = 76;
  Configuration c;
  c.number = in.u32();
  c.engine = in.text(kMaxEngineName);
  c.protocol_version = in.u32();
  for (const Setting& setting : all_settings()) {
    const std::uint64_t value = in.u64();
    setting.set(c.protocol, value);
    if (setting.get(c.protocol) != value) in.fail();
  }
  c.first = ReplicaId(in.u32());
  for (std::uint32_t left = in.count(kMaxReplicas, kMinMemberBytes); left > 0; --left) {
    const std::uint32_t id_and_standing = in.u32(), standing = id_and_standing / 256;
    if (standing > static_cast<std::uint32_t>(Standing::cleared)) in.fail();
    const Member m{
        ReplicaId(id_and_standing % 256), in.text(kMaxHostBytes),         in.u16(), in.u16(), in.fixed<PublicKey>(),
        in.fixed<TransportPublicKey>(),   static_cast<Standing>(standing)};
    if (!c.replicas.empty() && m.id <= c.replicas.rbegin()->first) in.fail();
    c.replicas[m.id] = m;
  }
  return c;
}

std::set<ReplicaId> moved_members(const Configuration& from, const Configuration& to) {
  std::set<ReplicaId> moved;
  for (const auto& [id, member] : from.replicas) {
    const Member* const next = to.member(id);
    if (next != nullptr && (next->host != member.host || next->client_port != member.client_port)) moved.insert(id);
  }
  return moved;
}

}  // namespace breakwater
