#include "app/node/replica_process.hpp"

#include <fmt/format.h>
#include <signal.h>
#include <sys/prctl.h>

#include <algorithm>

#include "app/node/engines/engine_config.hpp"
#include "app/node/monitoring/log.hpp"
#include "app/node/monitoring/systemd.hpp"
#include "app/node/node.hpp"
#include "app/node/os/pid_file.hpp"
#include "app/node/os/process_table.hpp"
#include "app/node/os/scheduling.hpp"
#include "app/node/os/stop_signals.hpp"
#include "app/node/startup/first_start.hpp"
#include "breakwater/version.hpp"
#include "sdk/config/key_files.hpp"
#include "sdk/config/suggested_commands.hpp"
#include "store/layout.hpp"
#include "store/lmdb/store_guard.hpp"
#include "store/memory_disk.hpp"

namespace breakwater {

namespace {

std::unexpected<ConfigError> fault(std::string line) { return std::unexpected(ConfigError{std::move(line)}); }

// One replica's settings, read from the cluster directory.
struct Inputs {
  const ReplicaOptions& options;
  ClusterConfig cluster;
  std::filesystem::path data_dir;  // replica-N/
};

std::optional<ConfigError> check_faults(const ReplicaOptions& options, const ClusterConfig& cluster) {
  if ((options.byzantine || options.is_controlled) && !cluster.fault_injection) {
    return ConfigError{
        fmt::format("{} needs fault_injection = true in {}; make a new cluster that has it: "
                    "breakwater init --dir NEW_DIR --fault-injection",
                    options.byzantine ? "--byzantine" : "--controlled", (options.cluster / "cluster.toml").string())};
  }
  if (!options.byzantine) return std::nullopt;
  const auto strategy = parse_strategy(cluster, *options.byzantine);
  return strategy ? std::nullopt : std::optional(ConfigError{"--byzantine: " + strategy.error()});
}

// The reconfigurator checks the keys fully. These checks need no store, so they run before a store is created.
std::optional<ConfigError> check_keys(const ReplicaOptions& options, const ClusterConfig& cluster,
                                      const std::filesystem::path& data_dir) {
  std::error_code none;
  if (options.reader) return std::nullopt;
  if (std::filesystem::exists(data_dir / "key", none)) {
    const auto keys = load_secret_keys(data_dir / "key");
    return keys ? std::nullopt : std::optional(keys.error());
  }
  if (!KeyFiles(data_dir).spares().empty()) return std::nullopt;
  if (cluster.member(options.id) == nullptr) {
    return ConfigError{fmt::format("--id {}: {} has replicas {}; name one of them", options.id.value,
                                   (options.cluster / "cluster.toml").string(), ids_of(cluster))};
  }
  return ConfigError{fmt::format("{}: the key is missing; restore it, or run: {}", (data_dir / "key").string(),
                                 rejoin_command(data_dir / "store", options.id))};
}

std::expected<Inputs, ConfigError> read_inputs(const ReplicaOptions& options) {
  auto cluster = load_cluster_config(options.cluster / "cluster.toml");
  if (!cluster) return std::unexpected(cluster.error());
  const std::filesystem::path data_dir = options.cluster / fmt::format("replica-{}", options.id.value);
  if (auto lack = check_keys(options, *cluster, data_dir)) return std::unexpected(std::move(*lack));
  if (auto mistake = check_faults(options, *cluster)) return std::unexpected(std::move(*mistake));
  return Inputs{options, std::move(*cluster), data_dir};
}

void announce(spdlog::logger& log, const Inputs& in, const ProcessHost& host, const Replica& replica) {
  const std::optional<Member>& self = host.address();
  const std::string listeners =
      self ? fmt::format("replicas at {}, clients at {}", tcp_endpoint(self->host, self->replica_port),
                         tcp_endpoint(self->host, self->client_port))
           : "not listening";
  log.info("breakwater {}: replica {}, {} with {} members, cluster {}, configuration {}, {}, view {}, executed {}",
           version(), in.options.id.value, host.latest().engine, host.latest().replicas.size(),
           to_hex(in.cluster.cluster.view()).substr(0, 16), host.latest().number, listeners,
           replica.status().view.value, replica.executed().value);
  if (!host.byzantine().empty()) {
    log.warn("*** FAULT INJECTION: this replica is Byzantine and plays '{}' ***", host.byzantine());
  }
  if (const std::string warning = in.cluster.bench.warning(); !warning.empty()) log.warn("*** {} ***", warning);
}

// Creates the parts in dependency order, owns them and runs them.
std::expected<int, ConfigError> run_with_store(const Inputs& in, Store& store, StopSignals& signals,
                                               spdlog::logger& log, Metrics& metrics) {
  const ReplicaOptions& options = in.options;
  if (const auto fresh = refuse_old_copy(in.data_dir / "store", store); !fresh) return fault(fresh.error());
  const std::unique_ptr<StateMachine> machine = options.program.make_service(random_u64());
  KeyFiles keys(in.data_dir);
  ProcessHost host(
      in.cluster,
      {options.id, options.byzantine, options.program.latest_rules, in.data_dir, options.clocks, options.is_controlled},
      log);
  notify_systemd("STATUS=loading its state");
  const auto reconfigurator =
      Reconfigurator::recover({options.id, store, *machine, host.replica_sender(), keys, host, options.reader,
                               "run: " + rejoin_command(in.data_dir / "store", options.id)},
                              in.cluster.chain());
  if (!reconfigurator) return fault(reconfigurator.error().message);
  if (const auto admitted = host.admit((*reconfigurator)->replica().group()); !admitted) return fault(admitted.error());
  if (const auto error = host.transport().listen()) return fault(error->message);
  // Write the pid file only now: holding the store's lock and the ports proves that no other process runs this replica.
  const PidFile pid_file(in.data_dir / "pid");
  if (!pid_file.is_written()) {
    log.warn("{} cannot be written; the replica works without it. Check the disk's space and inodes (df -i)",
             (in.data_dir / "pid").string());
  }
  announce(log, in, host, (*reconfigurator)->replica());
  return Node({options.id, in.cluster, options.cluster / "cluster.toml", store, host, **reconfigurator, options.clocks,
               [&] { return signals.take(); }, log, metrics, *machine})
      .run();
}

// Checking a large store takes many seconds.
void announce_check(spdlog::logger& log, const std::filesystem::path& store) {
  constexpr std::uintmax_t kMinLoggedMib = 64;
  std::error_code is_missing;
  const std::uintmax_t mib = std::filesystem::file_size(store / "data.mdb", is_missing) >> 20;
  if (is_missing) return;
  const std::string line = fmt::format("checking its store of {} MiB", mib);
  notify_systemd("STATUS=" + line);
  if (mib >= kMinLoggedMib) log.info("{}", line);
}

// Runs from the store on disk, after checking it.
std::expected<int, ConfigError> run_on_disk(const Inputs& in, const ReplicaOptions& options, StopSignals& signals,
                                            spdlog::logger& log) {
  bool stopped = false;
  const StoreIdentity identity = store_identity(in.cluster, options.id);
  const auto stop = [&] { return stopped = stopped || signals.take().has_value(); };
  announce_check(log, in.data_dir / "store");
  Metrics metrics(options.clocks);
  auto opened = open_trusted(in.data_dir / "store", identity, stop);
  if (stopped) return 0;
  if (!opened) return fault(opened.error().message);
  for (const std::string& line : opened->fixed) log.warn("{}", line);
  opened->disk->on_commit = [&](std::chrono::nanoseconds time) { metrics.synced(time); };
  return run_with_store(in, opened->store, signals, log, metrics);
}

// Runs with the same store code in memory. Every record is sealed and kept, but nothing is written or synced.
std::expected<int, ConfigError> run_in_memory(const Inputs& in, const ReplicaOptions& options, StopSignals& signals,
                                              spdlog::logger& log) {
  MemoryDisk disk;
  auto store = Store::open(disk, store_identity(in.cluster, options.id));
  if (!store) return fault(store.error().message);
  Metrics metrics(options.clocks);
  return run_with_store(in, *store, signals, log, metrics);
}

}  // namespace

std::expected<int, ConfigError> run_replica(const ReplicaOptions& options) {
  StopSignals signals;         // before any thread starts
  prefer_throughput();         // also before any thread starts
  ::signal(SIGPIPE, SIG_IGN);  // keep running if the reader of the log exits
  if (options.is_controlled) ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  const auto in = read_inputs(options);
  if (!in) return std::unexpected(in.error());
  const LogSettings settings{options.logs_json ? "json" : in->cluster.log.format, in->cluster.log.level};
  const std::shared_ptr<spdlog::logger> log = make_log(options.id, settings);

  wait_for_predecessor(options.cluster, options.id.value);
  auto code = in->cluster.bench.in_memory ? run_in_memory(*in, options, signals, *log)
                                          : run_on_disk(*in, options, signals, *log);
  if (code || settings.format != "json") return code;
  log->critical("{}", code.error().message);  // the caller's line would not be JSON
  return 2;
}

}  // namespace breakwater
