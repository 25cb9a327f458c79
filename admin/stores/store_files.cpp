#include "admin/stores/store_files.hpp"

#include <fmt/format.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <functional>
#include <iostream>

#include "admin/process/process.hpp"
#include "admin/progress_screen.hpp"
#include "core/assert.hpp"
#include "node/host/shared_settings.hpp"
#include "node/old_copy.hpp"
#include "store/layout.hpp"

namespace breakwater {

void continue_in_child_process() {
  constexpr std::array kCrashSignals{SIGBUS, SIGSEGV, SIGABRT, SIGFPE, SIGILL};
  expect_supported_lmdb();
  const pid_t parent = ::getpid();
  const pid_t child = fork_with_silence_watch();
  if (child < 0) throw UserError("cannot start another process; raise this user's process limit (ulimit -u)");
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(EXIT_FAILURE);
    const rlimit no_core{0, 0};
    ::setrlimit(RLIMIT_CORE, &no_core);
    return;
  }
  int ended = 0;
  while (::waitpid(child, &ended, 0) < 0) BW_ASSERT(errno == EINTR);
  if (WIFEXITED(ended)) ::_exit(WEXITSTATUS(ended));
  std::cerr << line_eraser();
  const int fatal_signal = WTERMSIG(ended);
  if (!std::ranges::contains(kCrashSignals, fatal_signal)) {  // it was killed: die of the same signal
    ::signal(fatal_signal, SIG_DFL);
    ::raise(fatal_signal);
  }
  throw UserError(
      fmt::format("a store changed while it was read, or its disk fails (signal {}); copy the cluster directory, and "
                  "run this again with --dir COPY",
                  fatal_signal));
}

ReplicaId known_replica(const ClusterDir& cluster, std::uint32_t id) {
  const std::set<ReplicaId> ids = cluster.data_dir_ids();
  if (ids.contains(ReplicaId(id))) return ReplicaId(id);
  const std::string list = ids.rbegin()->value + 1 == ids.size() ? fmt::format("0 to {}", ids.size() - 1) : listed(ids);
  throw UserError(fmt::format("--id {}: this cluster has replicas {}", id, list));
}

void expect_stopped(const ClusterDir& cluster, ReplicaId id) {
  if (is_running(cluster, id)) {
    throw UserError(fmt::format("replica {} runs; stop it first, because it changes its store: {}", id.value,
                                command_for(cluster.dir, fmt::format("stop --id {}", id.value))));
  }
}

ReplicaId stopped_replica(const ClusterDir& cluster, std::uint32_t id) {
  const ReplicaId known = known_replica(cluster, id);
  expect_stopped(cluster, known);
  return known;
}

Inspection check_offline(const ClusterDir& cluster, ReplicaId id) {
  Inspection found = or_throw(inspect_store(cluster.replica_dir(id) / "store"));
  if (!found.exists || (found.check.content.empty && found.check.sound())) {
    throw UserError(fmt::format("replica {} has no store in {}; start it first, or run this on its host", id.value,
                                cluster.replica_dir(id).string()));
  }
  return found;
}

bool is_refused_at_start(const ClusterDir& cluster, ReplicaId id) {
  const std::filesystem::path store = cluster.replica_dir(id) / "store";
  if (is_marked_as_old_copy(store)) return true;
  const auto found = inspect_store(store, {.checks_in_child = false});  // the caller may have threads
  return found && std::holds_alternative<Refused>(found->verdict);
}

std::unique_ptr<StoreFile> StoreFile::open(const ClusterDir& cluster, ReplicaId id) {
  return open(cluster, id, cluster.replica_dir(id) / "store");
}

std::unique_ptr<StoreFile> StoreFile::open(const ClusterDir& cluster, ReplicaId id,
                                           const std::filesystem::path& directory) {
  if (!std::filesystem::exists(directory / kDataFile)) return nullptr;
  auto disk = WalDisk::open(directory, OpenMode::read_only);
  if (!disk) throw UnreadableStore(disk.error().message);
  StoreIdentity identity = store_identity(cluster.config, id);
  auto store = Store::open(**disk, identity);
  if (!store) {
    if (const auto any = Store::open_any(**disk)) {
      identity.settings = any->identity().settings;
      identity.service = any->identity().service;
    }
    if (Store::open(**disk, identity)) throw SettingsMismatch(store.error().message);
    throw UserError(store.error().message);
  }
  if (store->is_empty()) return nullptr;
  return std::unique_ptr<StoreFile>(new StoreFile(std::move(*disk), std::move(*store)));
}

audit::AuditedGroup audit_group(Chain chain, const Clients& clients, const Program& program) {
  const Configuration& latest = chain.latest().configuration;
  if (latest.protocol_version > program.latest_protocol_version) {
    throw UserError(fmt::format(
        "configuration {} runs protocol version {}, which this program cannot replay; install the newer program",
        latest.number, latest.protocol_version));
  }
  audit::AuditedGroup group(std::move(chain), clients);
  group.replay_with(program.make_service);
  return group;
}

audit::AuditedGroup audit_group(const ClusterConfig& config, const Store& store, const Program& program) {
  Chain chain = config.chain();
  audit::follow_reconfigurations_in(store, chain);
  return audit_group(std::move(chain), config.clients, program);
}

}  // namespace breakwater
