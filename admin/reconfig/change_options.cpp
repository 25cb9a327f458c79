#include "admin/reconfig/change_options.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>

#include "admin/init.hpp"
#include "admin/process/hosts.hpp"
#include "admin/process/process.hpp"
#include "admin/reconfig/key_request.hpp"
#include "admin/reconfig/operator_session.hpp"
#include "core/text/whole_number.hpp"
#include "crypto/hash/digest.hpp"
#include "sdk/config/cluster_config.hpp"
#include "sdk/config/key_files.hpp"

namespace breakwater {

namespace {

// The resolver takes "1" for 0.0.0.1, and "010.0.0.1" for 8.0.0.1 (inet_aton(3)). Whoever writes that means something
// else, such as a replica's id, a port or a count. No host name consists of digits and dots.
bool is_number_but_no_address(const std::string& host) {
  in_addr address{};
  const bool is_number =
      host.find_first_not_of("0123456789.") == std::string::npos || ::inet_aton(host.c_str(), &address) != 0;
  return is_number && ::inet_pton(AF_INET, host.c_str(), &address) != 1;
}

class DraftBuilder {
 public:
  explicit DraftBuilder(const ClusterDir& cluster)
      : cluster_(cluster), draft_{cluster.config.chain().latest().name, cluster.config.present(), {}} {
    ++next_.number;
    for (auto& [id, member] : next_.replicas)
      member = {id, member.host, member.replica_port, member.client_port, {}, {}};
  }

  ConfigDraft build(const ChangeOptions& options) {
    if (next_.replicas.size() < next_.descriptor().min_replicas)
      throw UserError("this lab group is too small to be changed; make one with 'breakwater init'");

    for (const std::uint32_t id : options.remove) next_.replicas.erase(member_named_once("--remove", id));
    for (const std::uint32_t id : options.rotate) member_named_once("--rotate", id);  // all get new keys anyway
    for (const std::string& file : options.requests) take_request(file);
    for (const std::string& text : options.move) move(text);
    for (const std::uint32_t id : options.replace) replace(member("--replace", id));
    for (const ReplicaId id : draft_.fresh) clear(id);
    for (const std::uint32_t id : options.pardon) clear(member("--pardon", id));
    for (const std::string& text : options.add) add(text);
    if (!options.engine.empty()) change_engine(options.engine);
    for (const std::string& text : options.set) set(text);
    for (const std::uint32_t id : options.absent) {
      if (!next_.replicas.contains(ReplicaId(id)))
        throw UserError(fmt::format("--absent {}: that replica will not be a member", id));
    }
    if (options.lead) next_.first = member("lead", *options.lead);
    else if (!next_.replicas.empty()) next_.first = next_.replicas.begin()->first;
    constexpr std::uint32_t kTicksOfSkew = 4;  // a replica reads its clock once a tick
    if (!options.set.empty() && next_.protocol.max_clock_skew_ms < kTicksOfSkew * next_.protocol.tick_ms) {
      throw refused("max_clock_skew_ms must be at least four times tick_ms; nothing was changed");
    }
    if (const auto fault = validation_error(next_)) throw refused(*fault + "; nothing was changed");
    if (options.set.empty()) fit_log_window(next_, cluster_.config.limits);
    if (const std::string why = message_size_error(next_, cluster_.config.limits); !why.empty()) throw refused(why);
    return draft_;
  }

 private:
  ReplicaId member(const std::string& option, std::uint64_t id) const {
    const ReplicaId named(static_cast<std::uint32_t>(std::min<std::uint64_t>(id, kMaxReplicas)));
    if (cluster_.config.member(named) != nullptr) return named;
    throw UserError(
        fmt::format("{} {}: this group has replicas {}; name one of them", option, id, ids_of(cluster_.config)));
  }
  ReplicaId member_named_once(const std::string& option, std::uint64_t id) {
    if (!named_.insert(member(option, id)).second) {
      throw UserError(fmt::format("{} {}: this command names that replica twice", option, id));
    }
    return member(option, id);
  }

  void take_request(const std::string& file) {
    const Member asking = read_member_request(file, cluster_.id());
    if (!named_.insert(asking.id).second)
      throw UserError(fmt::format("{}: this command names replica {} twice", file, asking.id.value));
    next_.replicas[asking.id] = asking;
    clear(asking.id);
  }

  void clear(ReplicaId id) {
    if (next_.replicas.contains(id)) next_.replicas.at(id).standing = Standing::cleared;
  }

  void replace(ReplicaId id) {
    if (!next_.replicas.contains(id))
      throw UserError(fmt::format("--replace {}: this command removes that replica", id.value));
    if (next_.replicas.at(id).is_vacant()) draft_.fresh.insert(id);  // otherwise a request file gave its keys
  }

  // Applies --move ID=HOST[:PORT]. A replica that stays on its machine keeps its store.
  void move(const std::string& text) {
    const std::size_t equals = text.find('=');
    const auto number = equals == std::string::npos ? std::nullopt : whole_number(text.substr(0, equals));
    if (!number) throw UserError(fmt::format("--move '{}': write it as ID=HOST[:PORT]", text));
    const ReplicaId id = member_named_once("--move", *number);
    const Member from = next_.replicas.at(id), to = address(id, text.substr(equals + 1), "--move");
    const bool stays = from.host == to.host || (is_local(from.host) && is_local(to.host));
    if (!stays) draft_.fresh.insert(id);
    next_.replicas[id] = to;
  }

  void add(const std::string& text) {
    const ReplicaId id = unused_id();
    next_.replicas[id] = address(id, text, "--add");
    draft_.fresh.insert(id);
  }

  Member address(ReplicaId id, const std::string& text, const std::string& option) const {
    ClusterDir with_next = cluster_;
    for (const auto& [other, entry] : next_.replicas) with_next.config.replicas[other] = entry;
    return address_of(with_next, id, text, option);
  }

  // Picks an id for a new replica. Prefers one that was never used, so that an id in an old log means one machine.
  ReplicaId unused_id() const {
    const Chain chain = cluster_.config.chain();
    std::optional<ReplicaId> used_before;
    for (ReplicaId id; id.value < kMaxReplicas; id = id.next()) {
      const bool is_a_reader = is_running(cluster_, id) && KeyFiles(cluster_.replica_dir(id)).spares().empty();
      if (next_.replicas.contains(id) || cluster_.config.member(id) != nullptr || is_a_reader) continue;
      if (!was_ever_member(chain, id)) return id;
      if (!used_before) used_before = id;
    }
    if (!used_before) throw refused(fmt::format("a group has at most {} replicas", kMaxReplicas));
    return *used_before;
  }

  void change_engine(const std::string& engine) {
    if (find_engine(engine) == nullptr)
      throw UserError(fmt::format("--engine {}: it must be {}", engine, engine_names()));
    next_.engine = engine;
    for (const Setting& setting : all_settings()) {
      if (!next_.descriptor().has(setting)) setting.set(next_.protocol, setting.get({}));
    }
  }

  void set(const std::string& text) {
    const std::size_t equals = text.find('=');
    const std::string name = text.substr(0, equals);
    const auto may_be_set = [&](const Setting& s) { return next_.descriptor().has(s); };
    const auto setting = std::ranges::find(all_settings(), name, &Setting::name);
    if (equals == std::string::npos || setting == all_settings().end() || !may_be_set(*setting)) {
      std::string names;
      for (const Setting& s : all_settings()) names += may_be_set(s) ? fmt::format(" {}", s.name) : "";
      throw UserError(
          fmt::format("--set '{}': write NAME=VALUE; a {} group has these names:{}", text, next_.engine, names));
    }
    const auto value = whole_number(text.substr(equals + 1));
    if (!value || *value < setting->low || *value > setting->high)
      throw UserError(fmt::format("--set {} {}", name, setting->range()));
    setting->set(next_.protocol, *value);
  }

  const ClusterDir& cluster_;
  ConfigDraft draft_;
  Configuration& next_ = draft_.next;
  std::set<ReplicaId> named_;
};

}  // namespace

bool was_ever_member(const Chain& chain, ReplicaId id) {
  return std::ranges::any_of(chain.entries(), [&](const auto& e) { return e.configuration.replicas.contains(id); });
}

Digest ChangeOptions::digest() const {
  Writer out;
  for (const auto* texts : {&add, &move, &set}) {
    out.u64(texts->size());
    for (const std::string& text : *texts) out.text(text);
  }
  // Hash the requests' content, not their file names: a name may be reused, and another operator may use another name.
  out.u64(requests.size());
  for (const std::string& file : requests)
    out.fixed(hash("request", as_bytes(read_input(file, kRequestFile).value_or(""))));
  for (const auto* ids : {&remove, &replace, &rotate, &pardon}) {
    out.u64(ids->size());
    for (const std::uint32_t id : *ids) out.u32(id);
  }
  return hash("change options", out.text(engine).text(protocol_version).u32(lead.value_or(kMaxReplicas)).take());
}

ConfigDraft draft_of(const ClusterDir& cluster, const ChangeOptions& options) {
  return DraftBuilder(cluster).build(options);
}

Member parse_address(ReplicaId id, const std::string& text, const std::string& option) {
  const std::size_t colon = is_host(text) ? std::string::npos : text.rfind(':');
  std::string host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const auto port = colon == std::string::npos ? std::nullopt : whole_number(text.substr(colon + 1));
  if (!is_host(host) || (colon != std::string::npos && (!port || *port == 0 || *port >= UINT16_MAX))) {
    throw UserError(fmt::format("{} '{}': write HOST or HOST:PORT, with a port from 1 to 65534", option, text));
  }
  if (is_number_but_no_address(host)) {
    throw UserError(
        fmt::format("{} '{}': {} is no host; write a name or a whole address, such as 127.0.0.1 or host-5:7400", option,
                    text, host));
  }
  if (!port) return {id, host, 0, 0, {}, {}};
  return {id, host, static_cast<std::uint16_t>(*port), static_cast<std::uint16_t>(*port + 1), {}, {}};
}

Member address_of(const ClusterDir& cluster, ReplicaId id, const std::string& text, const std::string& option) {
  Member given = parse_address(id, text, option);
  if (given.replica_port != 0) return given;
  const std::string& host = given.host;
  const auto at = [&](std::uint16_t first, std::uint16_t second) { return Member{id, host, first, second, {}, {}}; };
  const auto is_taken = [&](const Member& m) {
    return std::ranges::any_of(cluster.config.replicas, [&](const auto& entry) {
      const Member& other = entry.second;
      const std::set ports{other.replica_port, other.client_port};
      return other.host == host && (ports.contains(m.replica_port) || ports.contains(m.client_port));
    });
  };
  const Member& like =
      cluster.config.member(id) != nullptr ? *cluster.config.member(id) : cluster.config.replicas.begin()->second;
  Member member = at(like.replica_port, like.client_port);
  const bool shares_machine = is_local(host) && std::ranges::any_of(cluster.config.replicas, [](const auto& entry) {
                                return is_local(entry.second.host);
                              });
  const std::string taken = fmt::format("{} {}: that host has a replica already; write HOST:PORT", option, text);
  for (bool is_first = shares_machine; is_first || is_taken(member); is_first = false) {
    if (!is_local(host)) throw UserError(taken);
    const std::vector<std::uint16_t> ports = free_ports(2);
    member = at(ports[0], ports[1]);
  }
  return member;
}

bool has_lost_keys_or_store(const ClusterDir& cluster, const Member& member) {
  const KeyFiles keys(cluster.replica_dir(member.id));
  return !(keys.has_spare(member.keys()) || keys.current()) || !cluster.has_store(member.id);
}

bool has_local_data_dir(const ClusterDir& cluster, const Member& member) {
  return is_local(member.host) && std::filesystem::exists(cluster.replica_dir(member.id));
}

}  // namespace breakwater
