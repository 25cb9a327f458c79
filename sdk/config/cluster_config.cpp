// Parses, checks and writes cluster.toml and the files of secret keys.
#include "sdk/config/cluster_config.hpp"

#include <arpa/inet.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <toml++/toml.h>
#include <algorithm>
#include <set>
#include <sstream>
#include <thread>

#include "core/text/printable.hpp"
#include "crypto/certificate.hpp"
#include "crypto/keys.hpp"
#include "replica/engine_descriptor.hpp"
#include "sdk/config/parse_toml.hpp"
#include "sdk/config/secret_file.hpp"
#include "sdk/config/toml_section.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/files/input_file.hpp"
#include "store/files/system_errors.hpp"

namespace breakwater {

namespace {

// Reads [protocol]. A setting that the engine does not have counts as an unknown key.
void read_protocol(const toml::table& table, ClusterConfig& config, std::string& first_error) {
  TomlSection s(table, "protocol", first_error);
  for (const Setting& setting : all_settings()) {
    if (!config.descriptor().has(setting)) continue;
    const std::string name(setting.name);
    setting.set(config.protocol, s.number(name, setting.low, setting.high, setting.get(config.protocol)));
  }
  const std::optional<std::string> conflict = validation_error(config.protocol, config.descriptor());
  if (conflict && first_error.empty()) first_error = "protocol." + *conflict;
}

void read_bench(const toml::table& table, ClusterConfig& config, std::string& first_error) {
  TomlSection s(table, "bench", first_error);
  BenchSettings& b = config.bench;
  b.in_memory = s.flag("in_memory");
  if (!config.descriptor().signs) {
    b.signed_requests = s.flag("signed_requests");
    b.unreplicated = s.flag("unreplicated");
    return;
  }
  b.insecure_unsigned_votes = s.flag("insecure_unsigned_votes");
  b.insecure_unsigned_requests = s.flag("insecure_unsigned_requests");
}

// If a group's id ends with this marker, the id's first byte holds ClusterConfig::switches().
constexpr std::string_view kSwitchesMarker = "switches";
constexpr std::uint8_t kFaultInjectionBit = 1;

// Returns an error if the switches differ from those in the group's id. A group that was restored, or made by version
// 2, records none. It must have no [bench], and its members compare `fault_injection` (node/host/shared_settings.hpp).
std::string switches_error(const ClusterConfig& config) {
  const ByteView id = config.cluster.view();
  const bool is_recorded = as_text(id).ends_with(kSwitchesMarker);
  const unsigned recorded = is_recorded ? id.front() : config.switches() & kFaultInjectionBit;
  const unsigned changed = recorded ^ config.switches();
  if (changed == 0) return "";
  if (changed == kFaultInjectionBit) {
    return fmt::format(
        "this group was made with fault_injection = {}, which cannot change; set it back, or make a new group",
        !config.fault_injection);
  }
  return "[bench] is not as it was when this group was made, and only a group that 'bench' has made may skip "
         "signatures or syncs; undo that edit, or take cluster.toml from another host";
}

// Reads [chain]: the first configuration, then each reconfiguration. They must lead to the file's own configuration.
void read_chain(const toml::table& table, ClusterConfig& config, std::string& first_error) {
  TomlSection s(table, "chain", first_error);
  const std::vector<Bytes> links = s.blobs("links");
  if (!first_error.empty() || (links.empty() && config.number == 1)) return;
  const std::string fix = "; take cluster.toml from another host";
  Reader first(links.empty() ? ByteView() : ByteView(links.front()));
  Chain chain(config.cluster, decode_configuration(first), config.first_state);
  if (!first.finished() || chain.latest().configuration.number != 1 || validation_error(chain.latest().configuration)) {
    return s.report_error("links", "lacks the first configuration" + fix);
  }
  for (const Bytes& link : std::span(links).subspan(1)) {
    Reader in(link);
    const Reconfiguration reconfiguration = decode_reconfiguration(in);
    if (!in.finished()) return s.report_error("links", "is damaged" + fix);
    const auto added = chain.add(reconfiguration);
    if (!added) return s.report_error("links", fmt::format("is damaged: {}{}", added.error(), fix));
  }
  for (const auto& [id, member] : chain.latest().configuration.replicas) {
    if (config.replicas.contains(id)) config.replicas.at(id).standing = member.standing;  // only the chain has it
  }
  if (chain.latest().configuration != static_cast<const Configuration&>(config)) {
    std::string values;
    for (const Setting& setting : all_settings()) {
      const std::uint64_t here = setting.get(config.protocol),
                          there = setting.get(chain.latest().configuration.protocol);
      if (here != there) values += fmt::format(" ({} is {} here, but {} in the group)", setting.name, here, there);
    }
    first_error = fmt::format(
        "its engine, [protocol] or [[replica]] are not those of configuration {}{}; undo that edit, and use "
        "'breakwater group change'",
        chain.latest().configuration.number, values);
  }
  config.history = std::move(chain);
}

void read_limits(const toml::table& table, TransportLimits& limits, std::string& first_error) {
  TomlSection s(table, "limits", first_error);
  const auto whole = [&](const char* key, auto& value, std::uint64_t low, std::uint64_t high) {
    value = static_cast<std::remove_reference_t<decltype(value)>>(
        s.number(key, low, high, static_cast<std::uint64_t>(value)));
  };
  whole("high_water_mark", limits.high_water_mark, 16, 1000000);
  whole("replica_message_bytes", limits.replica_message_bytes, 4 << 20, 16 << 20);
  whole("client_message_bytes", limits.client_message_bytes, 4096, 512 << 10);
  whole("handshake_ms", limits.handshake_ms, 100, 60000);
  whole("linger_ms", limits.linger_ms, 0, 10000);
}

// Caches valid keys: a replica rereads the file whenever a client changes, and thousands of checks would stall it.
void check_key(TomlSection& s, const char* name, const PublicKey& key) {
  thread_local std::set<PublicKey> valid;
  if (valid.contains(key) || is_valid_key(key)) valid.insert(key);
  else s.report_error(name, "is not a valid Ed25519 public key; take cluster.toml from another host");
}

void read_replica(const toml::table& table, std::size_t index, ClusterConfig& config, std::string& first_error) {
  TomlSection s(table, fmt::format("replica[{}]", index), first_error);
  Member r;
  r.id = ReplicaId(static_cast<std::uint32_t>(s.number("id", 0, kMaxSigners - 1)));
  r.host = s.text("host");
  if (!r.host.empty() && !is_host(r.host))
    s.report_error("host", "must be the name or the address of a host, without a port");
  r.replica_port = static_cast<std::uint16_t>(s.number("replica_port", 1, 65535));
  r.client_port = static_cast<std::uint16_t>(s.number("client_port", 1, 65535));
  r.key = s.hex<PublicKey>("key");
  r.transport_key = s.hex<TransportPublicKey>("transport_key");
  if (config.number == 1) {  // later configurations, which may have vacant places, are checked by the chain
    check_key(s, "key", r.key);
    check_key(s, "transport_key", {r.transport_key.bytes});
  }
  for (const auto& [id, other] : config.replicas) {
    if (config.number > 1) break;  // the chain vouches for these members
    const std::string shared_key = fmt::format("is also replica {}'s; each needs its own", id.value);
    if (other.key == r.key) s.report_error("key", shared_key);
    if (other.transport_key == r.transport_key) s.report_error("transport_key", shared_key);
    for (const std::uint16_t port : {other.replica_port, other.client_port}) {
      if (other.host != r.host) continue;
      const std::string fix = fmt::format("is taken by replica {} on that host; choose another", id.value);
      if (port == r.replica_port) s.report_error("replica_port", fix);
      if (port == r.client_port) s.report_error("client_port", fix);
    }
  }
  if (r.replica_port == r.client_port) s.report_error("client_port", "must differ from replica_port");
  if (r.id.value != index && config.number == 1)
    s.report_error("id", fmt::format("must be {}: replicas are listed from 0 on", index));
  config.replicas[r.id] = r;
}

void read_client(const toml::table& table, std::size_t index, ClusterConfig& config, std::string& first_error) {
  TomlSection s(table, fmt::format("client[{}]", index), first_error);
  const ClientId id(static_cast<std::uint32_t>(s.number("id", 0, kLastClient.value)));
  ClientEntry c{};
  c.name = s.text("name");
  const std::optional<ClientRole> role = role_named(s.text("role"));
  if (role) c.role = *role;
  else s.report_error("role", "must be \"operator\", \"coordinator\", \"desk\" or \"reader\"");
  c.key = s.hex<PublicKey>("key");
  c.transport_key = s.hex<TransportPublicKey>("transport_key");
  c.is_revoked = s.flag("revoked");
  for (const Bytes& keys : s.blobs("earlier_keys")) {
    Reader in(keys);
    c.earlier.push_back(decode_public_keys(in));
    if (!in.finished()) s.report_error("earlier_keys", "is damaged; take cluster.toml from another host");
  }
  c.version = KeyVersion(static_cast<std::uint32_t>(s.number("key_version", 0, c.earlier.size() + 1, 0)));
  if (c.version.value == 0) {  // a later key came through a command, which the group has checked
    check_key(s, "key", c.key);
    check_key(s, "transport_key", {c.transport_key.bytes});
  }
  if (c.version.value < c.earlier.size()) s.report_error("key_version", "must not be below the number of earlier_keys");
  if (config.client_named(c.name) != nullptr) s.report_error("name", "is given twice");
  if (!config.clients.emplace(id, c).second) s.report_error("id", "is given twice");
}

void read_list(const toml::table& root, const char* name, auto read, ClusterConfig& config, std::string& first_error) {
  const toml::array* list = root.get_as<toml::array>(name);
  if (list == nullptr && first_error.empty()) first_error = fmt::format("[[{}]] is missing", name);
  for (std::size_t i = 0; list != nullptr && i < list->size(); ++i) {
    if (const toml::table* table = list->get_as<toml::table>(i)) read(*table, i, config, first_error);
    else if (first_error.empty()) first_error = fmt::format("{}[{}] must be a table", name, i);
  }
}

std::unexpected<ConfigError> error_in(const std::filesystem::path& file, const std::string& what) {
  return std::unexpected(ConfigError{fmt::format("{}: {}", file.string(), what)});
}

std::unexpected<ConfigError> unreadable(const InputError& error) {
  return std::unexpected(ConfigError{error.message, error.is_transient});
}

}  // namespace

std::string BenchSettings::warning() const {
  std::vector<std::string_view> what;
  if (insecure_unsigned_votes) what.emplace_back("replicas sign nothing");
  if (insecure_unsigned_requests) what.emplace_back("clients sign nothing");
  if (in_memory) what.emplace_back("stores end with their processes");
  if (unreplicated) what.emplace_back("nothing is replicated");
  return what.empty() ? "" : fmt::format("INSECURE, for measurement only: {}", fmt::join(what, ", "));
}

std::string message_size_error(const Configuration& configuration, const TransportLimits& limits) {
  const auto check = configuration.descriptor().message_size_error;
  return check != nullptr ? check(configuration, static_cast<std::uint64_t>(limits.replica_message_bytes)) : "";
}

void fit_log_window(Configuration& configuration, const TransportLimits& limits) {
  ProtocolSettings& protocol = configuration.protocol;
  while (protocol.checkpoint_interval % 2 == 0 && !message_size_error(configuration, limits).empty()) {
    protocol.checkpoint_interval /= 2;
    protocol.log_window /= 2;
  }
}

std::uint8_t ClusterConfig::switches() const {
  return static_cast<std::uint8_t>((fault_injection ? kFaultInjectionBit : 0) |
                                   (bench.insecure_unsigned_votes ? 2 : 0) |
                                   (bench.insecure_unsigned_requests ? 4 : 0) | (bench.signed_requests ? 8 : 0) |
                                   (bench.in_memory ? 16 : 0) | (bench.unreplicated ? 32 : 0));
}

void ClusterConfig::record_switches_in_id() {
  std::ranges::copy(as_bytes(kSwitchesMarker), cluster.bytes.end() - kSwitchesMarker.size());
  cluster.bytes.front() = switches();
}

void ClusterConfig::move_to(const Chain& later) {
  if (later.reconfigurations().empty()) return;
  static_cast<Configuration&>(*this) = later.latest().configuration;
  history = later;
}

Roster ClusterConfig::roster() const {
  Roster group(cluster);
  for (const auto& [id, client] : clients) group.add_client(id, client);
  return chain().latest().roster(group);
}

const Clients::value_type* ClusterConfig::client_named(const std::string& name) const {
  const auto found = breakwater::client_named(clients, name);
  return found == clients.end() ? nullptr : &*found;
}

std::expected<ClusterConfig, ConfigError> parse_cluster_config(const std::string& toml_text,
                                                               const std::string& file_name) {
  const auto parsed = parse_toml(toml_text);
  if (!parsed) {
    return std::unexpected(
        ConfigError{printable(fmt::format("{}:{}: {}", file_name, parsed.error().line, parsed.error().what))});
  }
  const toml::table& root = *parsed;
  ClusterConfig config;
  std::string first_error;
  const toml::table none;
  const auto table = [&](const char* name) -> const toml::table& {
    const toml::table* found = root.get_as<toml::table>(name);
    if (found == nullptr && root.contains(name)) first_error = fmt::format("{0} must be a section: [{0}]", name);
    return found == nullptr ? none : *found;
  };
  for (const auto& [key, value] : root) {
    static const std::set<std::string_view> kKnown = {"cluster", "bench",  "protocol", "limits",
                                                      "replica", "client", "chain"};
    if (!kKnown.contains(key.str())) first_error = fmt::format("{} is not a known section; remove it", key.str());
  }
  std::uint64_t size = 0;
  {
    TomlSection s(table("cluster"), "cluster", first_error);
    config.cluster = s.hex<Digest>("id");
    config.first_state.slot = SequenceNumber(s.number("first_slot", 1, INT64_MAX / 2, 1) - 1);
    if (config.first_state.slot.value > 0) config.first_state.root = s.hex<Digest>("first_state");
    if (table("cluster").contains("service")) config.service = s.text("service");
    if (!is_service_name(config.service))
      s.report_error("service", "must have 1 to 64 lowercase letters, digits or hyphens");
    size = s.number("replicas", 0, kMaxSigners, 0);
    config.engine = s.text("engine");
    config.number = static_cast<std::uint32_t>(s.number("configuration", 1, UINT32_MAX, 1));
    config.protocol_version = static_cast<std::uint32_t>(s.number("rules", kOldestProtocolVersion, UINT32_MAX));
    config.first =
        ReplicaId(static_cast<std::uint32_t>(s.number("leads_first", 0, config.number > 1 ? kMaxReplicas - 1 : 0, 0)));
    config.fault_injection = s.flag("fault_injection");
    s.flag("began_with_changes");  // release 1.0.0 wrote it; it has no effect
    config.log = {s.one_of("log_format", {"text", "json"}), s.one_of("log_level", {"info", "debug", "warning"})};
    if (find_engine(config.engine) == nullptr) s.report_error("engine", "must be " + engine_names());
  }
  if (find_engine(config.engine) != nullptr) {
    read_bench(table("bench"), config, first_error);
    read_protocol(table("protocol"), config, first_error);
  }
  read_limits(table("limits"), config.limits, first_error);
  read_list(root, "replica", read_replica, config, first_error);
  read_list(root, "client", read_client, config, first_error);
  // With replicas missing, a proof would be checked against the wrong quorums and primaries.
  if (first_error.empty() && size != 0 && config.replicas.size() != size) {
    first_error = fmt::format("lists {} of the group's {} replicas; take the group's whole cluster.toml",
                              config.replicas.size(), size);
  }
  // The cluster.toml of a lab run may have fewer replicas than the engine's minimum.
  const auto is_of_lab = [&] {
    return config.bench.unreplicated ? size == 1
                                     : config.fault_injection && size >= min_lab_replicas(config.descriptor());
  };
  if (first_error.empty() && config.replicas.size() < config.descriptor().min_replicas && !is_of_lab()) {
    first_error = fmt::format("a {} group needs at least {} replicas ({}); list the others", config.engine,
                              config.descriptor().min_replicas, config.descriptor().size_hint);
  }
  if (first_error.empty()) first_error = switches_error(config);
  read_chain(table("chain"), config, first_error);
  if (first_error.empty()) first_error = message_size_error(config, config.limits);
  if (!first_error.empty())
    return std::unexpected(ConfigError{printable(fmt::format("{}: {}", file_name, first_error))});
  return config;
}

std::expected<ClusterConfig, ConfigError> load_cluster_config(const std::filesystem::path& file) {
  constexpr InputKind kClusterFile{"a cluster.toml", kMaxClusterFileBytes,
                                   "check the path (--dir or --roster), or make a cluster with 'breakwater init'"};
  const auto text = read_input(file, kClusterFile);
  return text ? parse_cluster_config(*text, file.string()) : unreadable(text.error());
}

namespace {

void write_bench(std::string& out, const BenchSettings& b) {
  if (b == BenchSettings{}) return;
  out += "\n# Made by `breakwater bench`, for measurement only.\n[bench]\n";
  if (b.insecure_unsigned_votes) out += "insecure_unsigned_votes = true\n";
  if (b.insecure_unsigned_requests) out += "insecure_unsigned_requests = true\n";
  if (b.signed_requests) out += "signed_requests = true\n";
  if (b.in_memory) out += "in_memory = true\n";
  if (b.unreplicated) out += "unreplicated = true\n";
}

void write_protocol(std::string& out, const ProtocolSettings& p, const EngineDescriptor& engine) {
  out += fmt::format(
      "\n[protocol]\n"
      "checkpoint_interval = {}  # slots\n"
      "log_window = {}  # slots, a multiple of checkpoint_interval\n"
      "max_batch_requests = {}\n"
      "pipeline = {}  # open slots on a local network; an engine with short slots opens more\n"
      "tick_ms = {}\n"
      "archive_retention = {}  # decided slots kept on disk\n"
      "archive_mib = {}  # size limit for those slots; the oldest are dropped first\n"
      "max_clock_skew_ms = {}\n"
      "# How long a hold may last, and how many one client may have at a time.\n"
      "max_hold_seconds = {}\n"
      "max_holds_per_client = {}\n"
      "max_suites = {}  # on all open voyages; each needs about 150 bytes of a replica's memory\n"
      "# How long the outcome of a call with an idempotency key is kept, and the memory for all of them.\n"
      "idempotency_window = {}  # seconds\n"
      "idempotency_table_bytes = {}\n",
      p.checkpoint_interval, p.log_window, p.max_batch_requests, p.pipeline, p.tick_ms, p.archive_retention,
      p.archive_mib, p.max_clock_skew_ms, p.service.get(booking::kMaxHoldSeconds),
      p.service.get(booking::kMaxHoldsPerClient), p.service.get(booking::kMaxSuites), p.service.get(kIdempotencyWindow),
      p.service.get(kIdempotencyTableBytes));
  if (p.operators_needed > 1) out += fmt::format("operators_needed = {}\n", p.operators_needed);
  for (const auto& [name, above, beside] : engine.settings) {
    const Setting& setting = *std::ranges::find(all_settings(), name, &Setting::name);
    if (!above.empty()) out += fmt::format("# {}\n", above);
    out += fmt::format("{} = {}{}{}\n", name, setting.get(p), beside.empty() ? "" : "  # ", beside);
  }
}

Bytes blob_of(const auto& value) {
  Writer out;
  encode(out, value);
  return out.take();
}

void write_blobs(std::string& out, const char* key, const std::vector<Bytes>& blobs) {
  constexpr std::size_t kBytesPerLine = 64;
  out += fmt::format("{} = [", key);
  for (const Bytes& blob : blobs) {
    out += "\"\"\"";
    for (std::size_t at = 0; at < blob.size(); at += kBytesPerLine) {
      out += "\n" + to_hex(ByteView(blob).subspan(at, std::min(kBytesPerLine, blob.size() - at)));
    }
    out += "\"\"\",";
  }
  out += "]\n";
}

void write_client(std::string& out, ClientId id, const ClientEntry& c) {
  out += fmt::format("\n[[client]]\nid = {}\nname = \"{}\"\nrole = \"{}\"\nkey = \"{}\"\ntransport_key = \"{}\"\n",
                     id.value, c.name, name_of(c.role), to_hex(c.key.view()), to_hex(c.transport_key.view()));
  if (c.is_revoked) out += "revoked = true\n";
  if (c.version != KeyVersion(0)) out += fmt::format("key_version = {}\n", c.version.value);
  std::vector<Bytes> earlier;
  std::ranges::transform(c.earlier, std::back_inserter(earlier), blob_of<PublicKeys>);
  if (!earlier.empty()) write_blobs(out, "earlier_keys", earlier);
}

void write_chain(std::string& out, const Chain& chain) {
  std::vector<Bytes> links{blob_of(chain.entries().front().configuration)};
  for (const Reconfiguration& reconfiguration : chain.reconfigurations()) links.push_back(blob_of(reconfiguration));
  out +=
      "\n# The first configuration, and the signed reconfigurations that lead from it to the one above. "
      "'breakwater group show'\n# reads them.\n[chain]\n";
  write_blobs(out, "links", links);
}

}  // namespace

std::string to_toml(const ClusterConfig& config) {
  std::string out = fmt::format(
      "# A Breakwater cluster: who belongs to the group, and the settings that all replicas must share.\n"
      "\n[cluster]\nid = \"{}\"\nservice = \"{}\"\nengine = \"{}\"\nreplicas = {}\n"
      "# Allows `start --byzantine`: for experiments only.\nfault_injection = {}\n",
      to_hex(config.cluster.view()), config.service, config.engine, config.replicas.size(), config.fault_injection);
  if (const auto& [slot, root] = config.first_state; slot.value > 0) {
    out += fmt::format("# The group was restored from a snapshot.\nfirst_slot = {}\nfirst_state = \"{}\"\n",
                       slot.value + 1, to_hex(root.view()));
  }
  if (config.number > 1)
    out += fmt::format("configuration = {}\nleads_first = {}\n", config.number, config.first.value);
  out += fmt::format("rules = {}\n", config.protocol_version);
  if (config.log.format != LogSettings().format) out += fmt::format("log_format = \"{}\"\n", config.log.format);
  if (config.log.level != LogSettings().level) out += fmt::format("log_level = \"{}\"\n", config.log.level);
  write_bench(out, config.bench);
  write_protocol(out, config.protocol, config.descriptor());
  const TransportLimits& limits = config.limits;
  out += fmt::format(
      "\n[limits]\nhigh_water_mark = {}\nreplica_message_bytes = {}\nclient_message_bytes = {}\n"
      "handshake_ms = {}\nlinger_ms = {}\n",
      limits.high_water_mark, limits.replica_message_bytes, limits.client_message_bytes, limits.handshake_ms,
      limits.linger_ms);
  for (const auto& [id, r] : config.replicas) {
    out += fmt::format(
        "\n[[replica]]\nid = {}\nhost = \"{}\"\nreplica_port = {}\nclient_port = {}\n"
        "key = \"{}\"\ntransport_key = \"{}\"\n",
        id.value, r.host, r.replica_port, r.client_port, to_hex(r.key.view()), to_hex(r.transport_key.view()));
  }
  for (const auto& [id, client] : config.clients) write_client(out, id, client);
  if (config.history) write_chain(out, *config.history);
  return out;
}

std::expected<void, ConfigError> save_cluster_config(const std::filesystem::path& file, const ClusterConfig& config) {
  // The file is readable by all, whatever the writer's umask is.
  if (!write_durably(file, as_bytes(to_toml(config)), {.replaces = true, .mode = 0644, .ignores_umask = true}))
    return error_in(file, "cannot be written; check the directory's permissions and free space");
  return {};
}

std::expected<ClusterConfig, ConfigError> update_cluster_config(const std::filesystem::path& file, const Chain& chain,
                                                                const Clients& clients,
                                                                std::chrono::milliseconds lock_timeout) {
  const auto deadline = std::chrono::steady_clock::now() + lock_timeout;
  const FileDescriptor lock(::open(file.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  while (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    if (std::chrono::steady_clock::now() >= deadline) {
      return std::unexpected(ConfigError{
          fmt::format(
              "{} may be out of date, because another process holds its lock; resume or stop the suspended process",
              file.string()),
          true});
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  }

  auto config = load_cluster_config(file);
  if (!config) return config;
  Chain known = config->chain();
  const std::size_t reconfigurations = known.reconfigurations().size();
  const bool is_same = known.follow(chain.reconfigurations()) && known.latest().name == chain.latest().name;
  config->move_to(known);
  const bool has_clients = is_same && merge(config->clients, clients);
  if (!has_clients && known.reconfigurations().size() == reconfigurations) return config;
  if (const auto saved = save_cluster_config(file, *config); !saved) return std::unexpected(saved.error());
  return config;
}

std::expected<SecretKeys, ConfigError> load_secret_keys(const std::filesystem::path& file) {
  struct stat info{};
  if (::stat(file.c_str(), &info) != 0) return error_in(file, "the key is missing; restore it from a copy");
  if (const auto fault = secret_file_fault(file, "key")) return error_in(file, *fault);
  const auto text = read_input(file, {"a key file", 4096, "restore the key from a copy"});
  if (!text) return unreadable(text.error());
  std::istringstream in(*text);
  std::string word1, seed_hex, word2, transport_hex, rest;
  in >> word1 >> seed_hex >> word2 >> transport_hex;
  const auto seed = from_hex(seed_hex);
  const auto transport = from_hex(transport_hex);
  const auto fixed_seed = seed ? decltype(SecretKeys::seed)::from(*seed) : std::nullopt;
  const auto fixed_transport = transport ? TransportSecretKey::from(*transport) : std::nullopt;
  if (!in || (in >> rest) || word1 != "ed25519" || word2 != "transport" || !fixed_seed || !fixed_transport)
    return error_in(file, "is not a key file; it must hold 'ed25519 HEX' and 'transport HEX'");
  return SecretKeys{*fixed_seed, *fixed_transport};
}

std::expected<void, ConfigError> write_secret_keys(const std::filesystem::path& file, const SecretKeys& keys) {
  const std::string text =
      fmt::format("ed25519 {}\ntransport {}\n", to_hex(keys.seed.view()), to_hex(keys.transport.view()));
  if (write_durably(file, as_bytes(text))) return {};
  return error_in(file, "cannot be written; check the directory's permissions and free space");
}

bool is_host(const std::string& host) {
  constexpr std::string_view kInNames = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._";
  if (!host.contains(':')) return !host.empty() && host.find_first_not_of(kInNames) == std::string::npos;
  const bool is_bracketed = host.starts_with('[') && host.ends_with(']');
  const std::string address = is_bracketed ? host.substr(1, host.size() - 2) : host;
  in6_addr parsed;
  return ::inet_pton(AF_INET6, address.substr(0, address.find('%')).c_str(), &parsed) == 1;  // % starts an interface
}

}  // namespace breakwater
