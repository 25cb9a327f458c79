#include "app/admin/init.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <numeric>
#include <random>

#include "app/admin/interrupts.hpp"
#include "app/admin/stores/supported_lmdb.hpp"
#include "app/admin/temporary_directory.hpp"
#include "app/node/os/ports.hpp"
#include "app/node/program.hpp"
#include "core/text/plural.hpp"
#include "crypto/hash/digest.hpp"
#include "sdk/config/host_name.hpp"
#include "sdk/engines.hpp"
#include "store/files/durable_file.hpp"
#include "store/lmdb/blank_store.hpp"

namespace breakwater {

namespace {

void write_keys(const std::filesystem::path& directory, const SecretKeys& keys) {
  if (was_interrupted()) throw UserError("interrupted before the cluster was made; no files are left");
  std::filesystem::create_directories(directory);
  or_throw(write_secret_keys(directory / "key", keys));
}

std::string host_of(const InitArguments& a, std::size_t id) {
  return a.hosts.empty() ? "127.0.0.1" : a.hosts.size() == 1 ? a.hosts[0] : a.hosts.at(id);
}

std::map<ReplicaId, Member> make_members(const InitArguments& a, const std::filesystem::path& dir) {
  std::map<ReplicaId, Member> members;
  const std::uint32_t replicas = *a.replicas;
  std::vector<std::uint16_t> ports(std::size_t{2} * replicas);
  if (a.base_port == 0) ports = free_ports(ports.size());
  else std::iota(ports.begin(), ports.end(), static_cast<std::uint16_t>(a.base_port));
  for (std::uint32_t id = 0; id < replicas; ++id) {
    const NewKeys keys = new_keys();
    const std::size_t port = std::size_t{2} * id;
    members[ReplicaId(id)] = {ReplicaId(id),   host_of(a, id), ports[port],
                              ports[port + 1], keys.key,       keys.transport_key};
    make_founder_dir({dir, {}}, ReplicaId(id), keys.secret);
  }
  return members;
}

// The caller guarantees that the arguments passed check().
ClusterConfig make_config(const InitArguments& a, const std::filesystem::path& dir) {
  ClusterConfig config;
  config.cluster = hash("cluster id", SigningKey::random_seed().view());
  config.service = a.service;
  config.engine = a.engine;
  config.protocol_version = this_program().latest_protocol_version;
  config.fault_injection = a.fault_injection;
  config.replicas = a.members.empty() ? make_members(a, dir) : a.members;
  if (const auto error = a.members.empty() ? std::nullopt : validation_error(config))
    throw UserError("--request: " + *error);
  fit_log_window(config, config.limits);
  for (std::uint32_t id = 0; id <= a.desks.value_or(kDefaultDesks); ++id) {
    const NewKeys keys = new_keys();
    const std::string name = id == 0 ? "operator" : fmt::format("desk-{}", id);
    // `book` uses the first desk by default, so that desk may also lead background jobs.
    const ClientRole role = id == 0   ? ClientRole::operator_role
                            : id == 1 ? ClientRole::coordinator
                                      : ClientRole::writer;
    config.clients[ClientId(id)] = {keys.key, role, name, keys.transport_key};
    write_keys(dir / "clients" / name, keys.secret);
  }
  return config;
}

void check(const InitArguments& a, const EngineDescriptor& engine) {
  const std::uint32_t replicas = *a.replicas;
  if (replicas < engine.min_replicas || replicas > kMaxReplicas) {
    throw UserError(fmt::format("--replicas {}: a {} group has {} to {} replicas ({})", replicas, a.engine,
                                engine.min_replicas, kMaxReplicas, engine.size_hint));
  }
  if (a.hosts.size() > 1 && a.hosts.size() != replicas) {
    throw UserError(fmt::format("--hosts names {} hosts for {}; name one for all, or one for each", a.hosts.size(),
                                plural(replicas, "replica")));
  }
  for (const std::string& host : a.hosts) {
    if (!is_host(host))
      throw UserError(fmt::format("--hosts: '{}' is not a host; give its name or address, without a port", host));
  }
  if (a.base_port != 0 && a.base_port + 2 * replicas > 65536) {
    throw UserError(fmt::format("--base-port {}: the group needs {} ports from there on; choose a lower one",
                                a.base_port, 2 * replicas));
  }
}

}  // namespace

// Prefers ports outside the kernel's range for outgoing connections: any connection could take one of those while its
// replica is down. The ports of a stopped cluster look free too. So it takes random blocks, not random ports: two small
// clusters then share a port once in 2,600 times, instead of once in 330.
std::vector<std::uint16_t> free_ports(std::size_t count) {
  constexpr std::uint32_t kFirst = 16384, kBlock = 8;
  std::uint32_t low = 32768, high = 60999;
  std::ifstream("/proc/sys/net/ipv4/ip_local_port_range") >> low >> high;
  std::vector<std::uint32_t> blocks;
  for (std::uint32_t first = kFirst; first < 65536; first += kBlock) blocks.push_back(first);
  const auto of_kernel =
      std::ranges::partition(blocks, [&](std::uint32_t first) { return first + kBlock <= low || first > high; });
  std::mt19937 random(std::random_device{}());
  std::shuffle(blocks.begin(), of_kernel.begin(), random);
  std::ranges::shuffle(of_kernel, random);
  std::vector<std::uint16_t> ports;
  for (const std::uint32_t first : blocks) {
    std::array<std::uint16_t, kBlock> block{};
    std::iota(block.begin(), block.end(), static_cast<std::uint16_t>(first));
    if (!std::ranges::all_of(block, [](std::uint16_t port) { return can_listen("0.0.0.0", port); })) continue;
    for (const std::uint16_t port : block) {
      ports.push_back(port);
      if (ports.size() == count) return ports;
    }
  }
  throw UserError("no free ports on this machine; choose them with --base-port");
}

// The key comes last, so a key always has its store.
void make_founder_dir(const ClusterDir& cluster, ReplicaId id, const SecretKeys& keys) {
  const std::filesystem::path data_dir = cluster.replica_dir(id);
  if (std::filesystem::create_directory(data_dir))
    std::filesystem::permissions(data_dir, std::filesystem::perms::owner_all);
  or_throw(create_blank_store(data_dir / "store", id));
  write_keys(data_dir, keys);
}

NewKeys new_keys() {
  const TransportKeyPair transport = new_transport_key_pair();
  const auto seed = SigningKey::random_seed();
  return {{seed, transport.secret_key}, SigningKey::from_seed(seed).public_key(), transport.public_key};
}

std::string conflicting_options(const InitArguments& a, const ClusterConfig& made) {
  std::string options;
  const auto expect = [&](const char* option, bool as_made) {
    if (!as_made) options += (options.empty() ? "" : ", ") + std::string(option);
  };
  const std::size_t replicas = made.replicas.size();
  expect("--engine", a.engine.empty() || a.engine == made.engine);
  expect("--replicas", a.replicas.value_or(replicas) == replicas);
  expect("--base-port",
         a.base_port == 0 ||
             a.base_port == made.chain().entries().front().configuration.replicas.begin()->second.replica_port);
  expect("--hosts", a.hosts.empty() || ((a.hosts.size() == 1 || a.hosts.size() == replicas) &&
                                        std::ranges::all_of(made.replicas, [&](const auto& replica) {
                                          return replica.second.host ==
                                                 host_of(a, made.quorums().index_of(replica.first));
                                        })));
  expect("--desks",
         !a.desks || initial_clients_of(made.clients).size() == std::size_t{*a.desks} + 1);  // and the operator
  expect("--fault-injection", !a.fault_injection || made.fault_injection);
  return options;
}

ClusterConfig init_cluster(const std::filesystem::path& wanted, InitArguments a) {
  expect_supported_lmdb();
  if (a.engine.empty()) a.engine = default_engine().name;
  const EngineDescriptor* engine = find_engine(a.engine);
  if (engine == nullptr) throw UserError(fmt::format("--engine {}: it must be {}", a.engine, engine_names()));
  if (!a.replicas) a.replicas = engine->min_replicas;
  check(a, *engine);
  expect_cluster_file_of(wanted);
  if (std::filesystem::exists(std::filesystem::symlink_status(wanted)) && !std::filesystem::is_directory(wanted)) {
    throw UserError(wanted.string() + " exists and is not a directory; name another --dir, or remove it");
  }
  if (std::filesystem::exists(wanted) && !std::filesystem::is_empty(wanted)) {
    throw UserError(wanted.string() + " exists and is not empty; name another --dir, or remove it");
  }
  std::filesystem::path dir = std::filesystem::weakly_canonical(std::filesystem::absolute(wanted));  // d/, or a link
  if (!dir.has_filename()) dir = dir.parent_path();
  if (dir == std::filesystem::current_path()) {
    throw UserError(fmt::format("--dir {} is the current directory; leave it, or name another one", wanted.string()));
  }
  // Build the cluster next to its destination, then rename it. A failure leaves no half-made cluster and no keys.
  catch_interrupts();
  const std::filesystem::path fresh = fmt::format("{}.new-{}", dir.string(), ::getpid());
  if (!std::filesystem::create_directories(fresh)) throw UserError(fresh.string() + " exists; run this again");
  const TemporaryDirectory unless_moved(fresh);
  std::filesystem::permissions(fresh, std::filesystem::perms::owner_all);
  ClusterConfig config = make_config(a, fresh);
  or_throw(save_cluster_config(fresh / "cluster.toml", config));
  std::error_code taken;
  std::filesystem::rename(fresh, dir, taken);
  if (taken == std::errc::directory_not_empty || taken == std::errc::file_exists) {
    throw UserError(wanted.string() + " was just created by another process; name another --dir, or remove it");
  }
  if (taken == std::errc::device_or_resource_busy) {
    throw UserError(wanted.string() + " is a mount point; name a directory inside it");
  }
  if (taken) throw std::filesystem::filesystem_error("cannot rename", fresh, dir, taken);
  static_cast<void>(sync_directory(dir.parent_path()));
  return config;
}

}  // namespace breakwater
