#include "node/replica_process.hpp"

#include <signal.h>

#include <algorithm>

#include "booking/booking_machine.hpp"
#include "node/commands_to_type.hpp"
#include "node/engine_config.hpp"
#include "node/engine_kit.hpp"
#include "node/first_start.hpp"
#include "node/log.hpp"
#include "node/node.hpp"
#include "node/pid_file.hpp"
#include "node/process_table.hpp"
#include "node/scheduling.hpp"
#include "node/store_guard.hpp"
#include "node/version.hpp"
#include "store/memory_disk.hpp"

namespace breakwater {

namespace {

std::unexpected<ConfigError> fault(std::string line) { return std::unexpected(ConfigError{std::move(line)}); }

// One replica's settings and keys, read from the harbor's files.
struct Inputs {
  ClusterConfig cluster;
  Member entry;
  SecretKeys keys;
  std::optional<adversary::Strategy> strategy;
  std::filesystem::path home;  // replica-N/
  Clocks clocks;
};

std::expected<std::optional<adversary::Strategy>, ConfigError> read_strategy(const ReplicaOptions& options,
                                                                             const ClusterConfig& cluster) {
  if (!options.byzantine) return std::nullopt;
  if (!cluster.fault_injection) {
    return fault("--byzantine needs fault_injection = true in " + (options.harbor / "cluster.toml").string() +
                 "; make such a harbor with 'breakwater init --fault-injection'");
  }
  auto strategy = parse_strategy(cluster, *options.byzantine);
  if (!strategy) return fault("--byzantine: " + strategy.error());
  strategy->tick_ms = cluster.protocol.tick_ms;
  return std::move(*strategy);
}

std::expected<Inputs, ConfigError> read_inputs(const ReplicaOptions& options) {
  auto cluster = load_cluster_config(options.harbor / "cluster.toml");
  if (!cluster) return std::unexpected(cluster.error());
  const auto entry = cluster->replicas.find(options.id);
  const std::string id = std::to_string(options.id.value);
  if (entry == cluster->replicas.end()) {
    return fault("--id " + id + ": " + (options.harbor / "cluster.toml").string() + " has replicas 0 to " +
                 std::to_string(cluster->replicas.size() - 1) + "; name one of them");
  }
  auto strategy = read_strategy(options, *cluster);
  if (!strategy) return std::unexpected(strategy.error());
  const std::filesystem::path home = options.harbor / ("replica-" + id);
  if (!std::filesystem::exists(home / "key")) {
    return fault((home / "key").string() +
                 ": the key is missing; restore it, or run: " + rejoin_command(home / "store", options.id));
  }
  const auto keys = load_secret_keys(home / "key");
  if (!keys) return std::unexpected(keys.error());
  if (SigningKey::from_seed(keys->seed).public_key() != entry->second.key) {
    return fault((home / "key").string() + " is not the key that cluster.toml names for replica " + id +
                 "; restore the right one");
  }
  const Member self = entry->second;
  return Inputs{std::move(*cluster), self, *keys, std::move(*strategy), home, options.clocks};
}

ReplicaTransportConfig transport_config(const Inputs& in) {
  ReplicaTransportConfig config;
  config.self = in.entry.id;
  config.keys = {in.entry.curve_key, in.keys.curve};
  config.bind_replicas = tcp_endpoint(in.entry.host, in.entry.replica_port);
  config.bind_clients = tcp_endpoint(in.entry.host, in.entry.client_port);
  for (const auto& [id, peer] : in.cluster.replicas) {
    if (id != in.entry.id) config.peers[id] = {tcp_endpoint(peer.host, peer.replica_port), peer.curve_key};
  }
  for (const auto& [id, client] : in.cluster.clients) config.clients[id] = client.curve_key;
  config.limits = in.cluster.limits;
  config.rules = mark_of(store_identity(in.cluster, in.entry.id).rules);
  return config;
}

std::vector<ReplicaId> peers_of(const Inputs& in) {
  std::vector<ReplicaId> peers;
  for (const auto& [id, peer] : in.cluster.replicas) {
    if (id != in.entry.id) peers.push_back(id);
  }
  return peers;
}

void announce(spdlog::logger& log, const Inputs& in, const Replica& replica) {
  log.info("breakwater {}: {} replica {} of {}, cluster {}, replicas at {}, clients at {}, view {}, executed {}",
           kVersion, in.cluster.engine, in.entry.id.value, in.cluster.replicas.size(),
           to_hex(in.cluster.cluster.view()).substr(0, 16), tcp_endpoint(in.entry.host, in.entry.replica_port),
           tcp_endpoint(in.entry.host, in.entry.client_port), replica.status().view.value, replica.executed().value);
  if (in.strategy) {
    log.warn("*** FAULT INJECTION: this replica is Byzantine and plays '{}' ***", in.strategy->text);
  }
  if (const std::string warning = in.cluster.bench.warning(); !warning.empty()) log.warn("*** {} ***", warning);
}

// Creates the parts in dependency order, owns them and runs them.
std::expected<int, ConfigError> run_with(const Inputs& in, Store& store, ReplicaTransport& transport,
                                         StopSignals& signals, spdlog::logger& log) {
  const Roster roster = in.cluster.roster();
  const std::unique_ptr<EngineKit> kit = make_engine_kit(in.cluster, in.entry.id, in.keys.seed, roster);
  const Digest unknown_to_clients = hash("look-up", in.keys.seed.view());
  booking::BookingMachine machine(Reader(unknown_to_clients.view()).u64());
  ClientRoutes routes;
  Partition partition;
  NetOutlet outlet(transport, routes, *kit, partition, peers_of(in));
  const std::unique_ptr<Outlet> liar = in.strategy ? adversary::decorate_outlet(outlet, *in.strategy) : nullptr;
  ReplicaParts parts{.self = in.entry.id,
                     .store = store,
                     .machine = machine,
                     .signer = kit->reply_signer(),
                     .roster = roster,
                     .outlet = liar ? *liar : outlet,
                     .factory = kit->factory(),
                     .rules = in.cluster.group_rules()};
  parts.archive_bytes = in.cluster.protocol.archive_mib << 20;
  if (in.cluster.kind().needs_a_leader) parts.service_per_tick = kServicePerTickOfLeader;
  if (in.strategy) {
    parts.decorate = [&](std::unique_ptr<Engine> correct) { return kit->corrupt(std::move(correct), *in.strategy); };
  }
  const auto replica = Replica::recover(parts);
  if (!replica) return fault(replica.error().message);
  if (const auto error = transport.listen()) return fault(error->message);
  // Write the pid file only now: holding the store's lock and the ports proves that no other process runs this replica.
  const PidFile pid_file(in.home / "pid");
  if (!pid_file.is_written()) {
    log.warn("{} cannot be written; the replica works without it. Check the disk's space and inodes (df -i)",
             (in.home / "pid").string());
  }
  announce(log, in, **replica);
  const ReportSources report{.self = in.entry.id,
                             .replica = **replica,
                             .transport = transport,
                             .kit = *kit,
                             .partition = partition,
                             .engine = in.cluster.engine,
                             .byzantine = in.strategy ? in.strategy->text : "",
                             .started = in.clocks.steady(),
                             .clocks = in.clocks};
  Node node({.self = in.entry.id,
             .quorums = in.cluster.quorums(),
             .protocol = in.cluster.protocol,
             .store = store,
             .rules = store_identity(in.cluster, in.entry.id).rules,
             .transport = transport,
             .routes = routes,
             .outlet = outlet,
             .partition = in.cluster.fault_injection ? &partition : nullptr,
             .roster = roster,
             .kit = *kit,
             .replica = **replica,
             .report = report,
             .clocks = in.clocks,
             .signals = signals,
             .log = log});
  return node.run();
}

// Makes the sockets and runs.
std::expected<int, ConfigError> run_over(const Inputs& in, Store& store, StopSignals& signals, spdlog::logger& log) {
  const auto transport = ReplicaTransport::prepare(transport_config(in));
  if (!transport) return fault(transport.error().message);
  if (const auto fresh = refuse_old_copy(in.home / "store", store); !fresh) return fault(fresh.error());
  return run_with(in, store, **transport, signals, log);
}

// Runs from the store on disk, after checking it.
std::expected<int, ConfigError> run_on_disk(const Inputs& in, const ReplicaOptions& options, StopSignals& signals,
                                            spdlog::logger& log) {
  bool stopped = false;
  const StoreIdentity identity = store_identity(in.cluster, options.id);
  const auto stop = [&] { return stopped = stopped || signals.take().has_value(); };
  auto opened = open_trusted(in.home / "store", identity, stop);
  if (stopped) return 0;
  if (!opened) return fault(opened.error().message);
  for (const std::string& line : opened->mended) log.warn("{}", line);
  return run_over(in, opened->store, signals, log);
}

// Runs with the same store code in memory. Every record is sealed and kept, but nothing is written or synced.
std::expected<int, ConfigError> run_in_memory(const Inputs& in, const ReplicaOptions& options, StopSignals& signals,
                                              spdlog::logger& log) {
  MemoryDisk disk;
  auto store = Store::open(disk, store_identity(in.cluster, options.id));
  if (!store) return fault(store.error().message);
  return run_over(in, *store, signals, log);
}

}  // namespace

std::expected<int, ConfigError> run_replica(const ReplicaOptions& options) {
  StopSignals signals;         // before any thread starts
  prefer_throughput();         // also before any thread starts
  ::signal(SIGPIPE, SIG_IGN);  // keep running if the reader of the log exits
  const auto in = read_inputs(options);
  if (!in) return std::unexpected(in.error());
  const std::shared_ptr<spdlog::logger> log = make_log(options.id);

  wait_for_predecessor(options.harbor, options.id.value);
  return in->cluster.bench.in_memory ? run_in_memory(*in, options, signals, *log)
                                     : run_on_disk(*in, options, signals, *log);
}

}  // namespace breakwater
