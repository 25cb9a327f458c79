#include "admin/init.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <numeric>
#include <random>
#include <sstream>

#include "admin/interrupts.hpp"
#include "admin/reconfig/change_options.hpp"
#include "admin/stores/store_files.hpp"
#include "core/text/plural.hpp"
#include "crypto/hash/digest.hpp"
#include "node/os/ports.hpp"
#include "node/program.hpp"
#include "sdk/config/suggested_commands.hpp"
#include "sdk/engines.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/durable_tree.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/files/file_modes.hpp"
#include "store/files/input_file.hpp"
#include "store/files/new_files.hpp"
#include "store/files/system_errors.hpp"
#include "store/lmdb/blank_store.hpp"

namespace breakwater {

namespace {

void write_keys(const std::filesystem::path& directory, const SecretKeys& keys) {
  if (was_interrupted()) throw UserError("interrupted before the cluster was made; no files are left");
  create_directories_durably(directory);
  or_throw(write_secret_keys(directory / "key", keys));
}

// CLI11 takes a value such as [::1],[::2] for a list in brackets, and removes its first and its last character.
std::string given_host(const InitArguments& a, std::uint32_t id) {
  const std::string& host = a.hosts[id % a.hosts.size()];
  if (host.contains('[') == host.contains(']')) return host;
  return host.contains(']') ? '[' + host : host + ']';
}

// Returns replica `id`'s address. Replicas on one host get consecutive port pairs; the ports are 0 if none were given.
Member address_in(const InitArguments& a, std::uint32_t id, const std::vector<std::uint16_t>& free = {}) {
  const auto given = [&](std::uint32_t i) {
    return parse_address(ReplicaId(i), a.hosts.empty() ? "127.0.0.1" : given_host(a, i), "--hosts");
  };
  const auto host = [](const Member& m) { return m.host == "localhost" ? "127.0.0.1" : m.host; };
  Member member = given(id);
  std::uint32_t offset = 0;
  for (std::uint32_t i = 0; i < id; ++i)
    offset += host(given(i)) == host(member) && given(i).replica_port == member.replica_port ? 2 : 0;
  const std::uint32_t first = member.replica_port != 0 ? member.replica_port : a.base_port;
  if (first + offset >= UINT16_MAX)
    throw UserError(fmt::format("too few ports follow {}; choose a lower one in --base-port or --hosts", first));
  if (first == 0 && free.empty()) return member;
  member.replica_port = first == 0 ? free[offset] : static_cast<std::uint16_t>(first + offset);
  member.client_port = static_cast<std::uint16_t>(member.replica_port + 1);
  return member;
}

std::map<ReplicaId, Member> make_members(const InitArguments& a, const std::filesystem::path& dir) {
  std::map<ReplicaId, Member> members;
  const auto free = a.base_port == 0 ? free_ports(std::size_t{2} * *a.replicas) : std::vector<std::uint16_t>();
  for (ReplicaId id; id.value < *a.replicas; id = id.next()) {
    const SecretKeys keys = SecretKeys::random();
    members[id] = address_in(a, id.value, free);
    members[id].set_keys(keys.public_keys());
    make_founder_dir({dir, {}}, id, keys);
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
  config.protocol.max_batch_requests = kMaxRequestsPerBatch;
  config.fault_injection = a.fault_injection;
  config.record_switches_in_id();
  config.replicas = a.members.empty() ? make_members(a, dir) : a.members;
  if (const auto error = validation_error(config))
    throw UserError((a.members.empty() ? "--hosts: " : "--request: ") + *error);
  fit_log_window(config, config.limits);
  for (std::uint32_t id = 0; id <= a.desks.value_or(kDefaultDesks); ++id) {
    const SecretKeys keys = SecretKeys::random();
    const std::string name = id == 0 ? "operator" : fmt::format("desk-{}", id);
    // Client 0 is the operator. Client 1, which `book` uses by default, is a coordinator, so it may also lead jobs.
    const ClientRole role = id == 0   ? ClientRole::operator_role
                            : id == 1 ? ClientRole::coordinator
                                      : ClientRole::writer;
    config.clients[ClientId(id)] = {keys.public_keys().key, role, name, keys.public_keys().transport_key};
    write_keys(dir / "clients" / name, keys);
  }
  return config;
}

void check(const InitArguments& a, const EngineDescriptor& engine) {
  const std::uint32_t replicas = *a.replicas;
  if (replicas < engine.min_replicas || replicas > kMaxReplicas) {
    throw UserError(fmt::format("--replicas {}: a {} group has {} to {} replicas ({})", replicas, a.engine,
                                engine.min_replicas, kMaxReplicas, engine.size_hint));
  }
  for (const std::string& host : a.hosts) {
    std::error_code unknown;
    if (!std::filesystem::is_regular_file(host, unknown)) continue;
    throw UserError(
        fmt::format("--hosts {0}: that is a file, but this option takes the hosts themselves; for a host of that name, "
                    "add its port, and for a list, write: --hosts $(tr -d '\\r' <{1})",
                    host, shell_word(host)));
  }
  if (a.hosts.size() > 1 && a.hosts.size() != replicas) {
    throw UserError(fmt::format("--hosts names {} hosts for {}; name one for all, or one for each", a.hosts.size(),
                                plural(replicas, "replica")));
  }
}

// A file that lists the directories which init moves into the cluster directory. It is written before the first move.
constexpr const char* kMovedList = "moved";

// Removes what an interrupted init left. Init moves cluster.toml last, so nobody has used the moved directories.
void undo_unfinished_init(const std::filesystem::path& fresh) {
  const std::filesystem::path dir = fresh.parent_path();
  if (exists(fresh / "cluster.toml")) {
    std::istringstream list(read_state_file(fresh / kMovedList));
    for (std::string name; std::getline(list, name);) {
      if (!name.contains('/') && exists(dir / name) && !exists(fresh / name)) rename(dir / name, fresh / name);
    }
    remove_durably(fresh / kMovedList);
  }
  remove_all(fresh);
}

void move_cluster_up(const std::filesystem::path& fresh) {
  const std::filesystem::path dir = fresh.parent_path();
  const auto expect_durable = [&](const std::expected<void, int>& done) {
    if (!done) throw std::filesystem::filesystem_error("cannot write", dir, {done.error(), std::generic_category()});
  };
  std::vector<std::string> names;
  for (const std::filesystem::path& entry : std::filesystem::directory_iterator(fresh)) {
    if (is_directory(entry)) names.push_back(entry.filename());
  }
  expect_durable(write_durably(fresh / kMovedList, as_bytes(fmt::format("{}\n", fmt::join(names, "\n")))));

  for (const std::string& name : names) rename(fresh / name, dir / name);
  expect_durable(sync_directory(dir));
  rename(fresh / "cluster.toml", dir / "cluster.toml");
  expect_durable(sync_directory(dir));
  remove(fresh / kMovedList);
  remove_durably(fresh);
}

// `dir` may be a volume, which cannot be renamed. So the cluster is built in a directory inside it, and then moved up.
ClusterConfig create_cluster_in(const std::filesystem::path& dir, const InitArguments& a, ConfigCheck expect_usable) {
  const FileDescriptor lock(::open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  ::flock(lock.get(), LOCK_EX);
  if (exists(dir / "cluster.toml"))
    throw UserError(dir.string() + " is not empty: it has a group and its keys; use that group, or name another --dir");
  const std::filesystem::path fresh = dir / kUnfinishedInit;
  undo_unfinished_init(fresh);
  expect_cluster_file_of(dir);
  for (const std::filesystem::path& entry : std::filesystem::directory_iterator(dir)) {
    if (entry.filename() != "lost+found")
      throw UserError(dir.string() + " exists and is not empty; name another --dir, or remove it");
  }

  create_directories_durably(fresh);
  try {
    if (ignores_file_modes(fresh)) throw UserError(fmt::format("{}: {}", dir.string(), kIgnoresFileModes));
    ClusterConfig config = make_config(a, fresh);
    if (expect_usable != nullptr) expect_usable(config);
    or_throw(save_cluster_config(fresh / "cluster.toml", config));
    move_cluster_up(fresh);
    static_cast<void>(sync_directory(dir / ".."));  // the user may have just made `dir`
    return config;
  } catch (const std::exception&) {
    undo_unfinished_init(fresh);
    throw;
  }
}

}  // namespace

// Prefers ports outside the kernel's range for outgoing connections: any connection could take one of those while its
// replica is down. The ports of a stopped cluster look free too. Taking random blocks of ports, not single ones, lowers
// the chance that two small clusters collide from 1/330 to 1/2,600.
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

// Writes the key after the store, so that a crash never leaves a key without its store.
void make_founder_dir(const ClusterDir& cluster, ReplicaId id, const SecretKeys& keys) {
  const std::filesystem::path data_dir = cluster.replica_dir(id);
  if (create_directories_durably(data_dir)) std::filesystem::permissions(data_dir, std::filesystem::perms::owner_all);
  or_throw(create_blank_store(data_dir / "store", id));
  write_keys(data_dir, keys);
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
  const auto is_as_given = [&](const auto& replica) {
    const Member given = address_in(a, made.quorums().index_of(replica.first)), &member = replica.second;
    return given.host == member.host && (given.replica_port == 0 || given.replica_port == member.replica_port);
  };
  expect("--hosts", a.hosts.empty() || ((a.hosts.size() == 1 || a.hosts.size() == replicas) &&
                                        std::ranges::all_of(made.replicas, is_as_given)));
  expect("--desks", !a.desks || initial_clients_of(made.clients).size() - 1 == *a.desks);  // without the operator
  expect("--fault-injection", !a.fault_injection || made.fault_injection);
  return options;
}

ClusterConfig init_cluster(const std::filesystem::path& wanted, InitArguments a, ConfigCheck expect_usable) {
  expect_supported_lmdb();
  if (a.engine.empty()) a.engine = default_engine().name;
  const EngineDescriptor* engine = find_engine(a.engine);
  if (engine == nullptr) throw UserError(fmt::format("--engine {}: it must be {}", a.engine, engine_names()));
  if (!a.replicas) a.replicas = engine->min_replicas;
  check(a, *engine);
  if (exists(symlink_status(wanted)) && !is_directory(wanted))
    throw UserError(wanted.string() + " exists and is not a directory; name another --dir, or remove it");
  catch_interrupts();
  std::error_code error;
  const bool is_new = create_directories_durably(wanted, error);
  if (is_no_space_errno(error.value()))
    throw UserError(fmt::format("{} cannot be made; {}", wanted.string(), fix_for_errno(error.value())));
  if (error || ::access(wanted.c_str(), W_OK) != 0)
    throw UserError(wanted.string() + " cannot be written; name a --dir that this user may write");
  if (is_new) permissions(wanted, std::filesystem::perms::owner_all);
  try {
    return create_cluster_in(wanted, a, expect_usable);
  } catch (const std::exception&) {
    if (is_new) remove(wanted, error);  // only if it is empty
    throw;
  }
}

}  // namespace breakwater
