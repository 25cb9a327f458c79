#include "app/admin/backup/backup.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <thread>
#include <utility>

#include "app/admin/file_lock.hpp"
#include "app/admin/ownership.hpp"
#include "app/admin/reconfig/key_request.hpp"
#include "app/admin/stores/offline_store.hpp"
#include "app/admin/stores/proof_file.hpp"
#include "app/admin/stores/store_files.hpp"
#include "app/node/engines/engine_config.hpp"
#include "app/node/os/process_table.hpp"
#include "app/node/startup/first_start.hpp"
#include "app/node/startup/former_stores.hpp"
#include "replica/audit/store_report.hpp"
#include "store/lmdb/salvage.hpp"
#include "store/lmdb/store_guard.hpp"

namespace breakwater {

namespace {

using audit::CheckpointFile;

constexpr std::chrono::milliseconds kExportPause(2);

void expect_secure(const ClusterConfig& config) {
  if (const std::string warning = config.bench.warning(); !warning.empty()) throw UserError("this group is " + warning);
}

std::unique_ptr<StoreFile> open_for_export(const ClusterDir& cluster, ReplicaId id, bool runs) {
  const std::filesystem::path directory = cluster.replica_dir(id) / "store";
  if (runs) {
    if (const auto read = try_reading(directory); !read) throw UserError(read.error().message);
  } else if (const FileCheck found = check_offline(cluster, id); !found.sound()) {
    throw UserError(
        fmt::format("{} is damaged: {}; export another replica's", directory.string(), found.problems().front()));
  }
  auto file = StoreFile::open(cluster, id);
  if (file == nullptr) throw UserError(directory.string() + " holds no store yet; export another replica's");
  return file;
}

// The new store remembers none of the promises that were made under the member's key.
void expect_no_member_key(const ClusterDir& cluster, ReplicaId id, const Configuration& latest) {
  const Member* const member = latest.member(id);
  const auto keys = load_secret_keys(cluster.replica_dir(id) / "key");
  if (member == nullptr || !keys || keys->public_keys() != member->keys()) return;
  throw UserError(fmt::format(
      "replica {0} has the key of a member, and must not vote with it on another store; 'breakwater group change "
      "--replace {0}' replaces a lost store, and 'breakwater group restore' restores the whole group",
      id.value));
}

}  // namespace

Bytes read_checkpoint_bytes(const std::string& path) {
  auto bytes = read_proof_file(path, audit::kMaxCheckpointBytes);
  if (!bytes) throw UserError(fmt::format("{}: {}", path, bytes.error()));
  return std::move(*bytes);
}

CheckpointFile verified_checkpoint(const std::string& path, ByteView bytes, const ClusterDir& cluster) {
  expect_secure(cluster.config);
  auto file = audit::decode_checkpoint_file(bytes);
  if (!file) throw UserError(fmt::format("{}: {}", path, file.error()));
  if (const auto refusal = audit::refusal_of(*file, cluster.config.chain()))
    throw UserError(fmt::format("{}: {}", path, *refusal));
  audit::drop_unproven_restore(*file, cluster.config.chain());
  return std::move(*file);
}

CheckpointFile read_verified_checkpoint(const std::string& path, const ClusterDir& cluster) {
  return verified_checkpoint(path, read_checkpoint_bytes(path), cluster);
}

Clients clients_in(const CheckpointFile& file, const ClusterDir& cluster) {
  auto clients = audit::clients_in(file, cluster.config.clients);
  if (!clients) throw UserError(fmt::format("checkpoint {}: {}", file.sequence.value, clients.error()));
  return std::move(*clients);
}

RestoreAuthority restore_authority_of(const CheckpointFile& file, const ClusterDir& cluster) {
  const Chain chain = audit::chain_with(file, cluster.config.chain());
  Clients operators = clients_in(file, cluster);
  std::erase_if(operators, [](const auto& client) { return !client.second.is_live_operator(); });
  std::set<ClientId> trusted;
  for (const auto& [id, client] : operators) {
    const auto now = cluster.config.clients.find(id);
    if (now == cluster.config.clients.end() || !now->second.is_revoked) trusted.insert(id);
  }
  const std::uint32_t then = audit::operators_needed_at(file, chain);
  const std::uint32_t latest = chain.latest().configuration.protocol.operators_needed;
  const std::uint32_t signers = std::max(then, std::min(latest, static_cast<std::uint32_t>(trusted.size())));
  return {std::move(operators), std::move(trusted), signers, std::min(latest, signers)};
}

// The latest name stands for all reconfigurations, but not for the first configuration. The signatures of
// reconfigurations may differ.
std::string fingerprint(const ClusterConfig& config) {
  const Chain chain = config.chain();
  ClusterConfig shared = config;
  shared.history.reset();
  shared.log = {};
  Writer out;
  encode(out, chain.entries().front().configuration);
  out.text(to_hex(chain.latest().name.view())).text(to_toml(shared));
  return to_hex(hash("fingerprint of cluster.toml", out.take()).view().first(20));
}

std::string describe_restore_signers(const CheckpointFile& file, const ClusterDir& cluster) {
  const RestoreAuthority authority = restore_authority_of(file, cluster);
  std::string names;
  for (const auto& [id, client] : authority.operators)
    names += fmt::format("{}{} (fingerprint {})", names.empty() ? "" : ", ", client.name, fingerprint(client.keys()));
  return fmt::format("{} of these operators: {}", authority.signers, names);
}

void warn_of_later_operators(const CheckpointFile& file, const ClusterDir& cluster, std::ostream& advice) {
  Clients operators = cluster.config.clients, then = clients_in(file, cluster);
  std::erase_if(operators, [](const auto& client) { return client.second.role != ClientRole::operator_role; });
  if (!merge(then, operators)) return;
  advice << "breakwater: WARNING: the operators changed after checkpoint " << file.sequence.value
         << ". A restore from this file undoes that, and needs " << describe_restore_signers(file, cluster)
         << ". To get a later checkpoint now, run 'breakwater group change --rotate ID' and export again\n";
}

void fill_store(const ClusterDir& cluster, ReplicaId id, const CheckpointFile& file) {
  const Chain chain = cluster.config.chain();
  const Reconfiguration* const end = chain.end_of(chain.of_slot(file.sequence));
  const bool restores = end != nullptr && end->is_restore && end->slot == file.sequence;
  const std::filesystem::path data_dir = cluster.replica_dir(id), directory = data_dir / "store";
  const std::filesystem::path aside =
      restores ? path_for_given_up_store(data_dir, file.sequence) : path_for_former_store(data_dir);
  const std::string put_aside = fmt::format("; put it aside: mv {} {}", directory.string(), aside.string());
  // The old store was put aside. An empty directory or a link may be a disk that is not mounted, so their mark stays.
  if (!std::filesystem::exists(std::filesystem::symlink_status(directory))) clear_write_failure(directory);
  const auto opened = open_checked(directory, put_aside, [] { return false; });
  if (!opened) throw UserError(opened.error().message);
  auto store = Store::open(*opened->disk, store_identity(cluster.config, id));
  if (!store) throw UserError(store.error().message);
  if (!store->was_empty()) throw UserError(fmt::format("{} holds a store already{}", directory.string(), put_aside));
  clear_old_copy_mark(directory);
  if (auto filled = audit::fill(*store, file, chain); !filled) throw UserError(filled.error().message);
}

CheckpointFile export_checkpoint(const ClusterDir& cluster, std::uint32_t replica, const std::string& path,
                                 std::chrono::milliseconds timeout, std::ostream& advice) {
  expect_secure(cluster.config);
  const ReplicaId id = known_replica(cluster, replica);
  if (auto possible = can_write_new_file(path); !possible) throw UserError(possible.error());
  const bool runs = static_cast<bool>(running_replica(cluster.dir, replica));
  const auto store = open_for_export(cluster, id, runs);
  const Chain chain = cluster.config.chain();
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  auto file = audit::read_checkpoint(store->store(), chain);
  while (!file && runs && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(kExportPause);
    file = audit::read_checkpoint(store->store(), chain);
  }
  if (!file) throw UserError(file.error().message);
  // Write only a file that others will accept.
  if (const auto refusal = audit::refusal_of(*file, chain)) {
    throw UserError(
        fmt::format("{}: its checkpoint is not valid: {}; export another replica's", store->store().where(), *refusal));
  }
  if (auto written = write_new_file(path, audit::encode(*file), cluster.dir); !written)
    throw UserError(written.error());
  const auto end = audit::end_of(store->store());
  if (!end || end->known > file->sequence) {
    advice << "note: the snapshot ends at slot " << file->sequence.value
           << "; a restore from it loses any later slots\n";
  }
  warn_of_later_operators(*file, cluster, advice);
  return *file;
}

CheckpointFile import_checkpoint(const std::filesystem::path& dir, std::uint32_t replica, const std::string& path,
                                 std::ostream& advice) {
  Bytes bytes = read_checkpoint_bytes(path);  // perhaps only root may read it
  const bool was_root = ::geteuid() == 0;
  if (const int error = become_owner_of(dir); error != 0) {
    throw UserError(fmt::format("cannot act as the owner of {}: {}; run this as that user, as with 'runuser -u'",
                                dir.string(), std::strerror(error)));
  }
  if (was_root && ::geteuid() != 0)
    advice << "breakwater: acting as the owner of " << dir.string() << ", not as root\n";
  FileLock lock(open_cluster(dir).dir / kKeysLock);
  if (!lock.take()) {
    throw UserError("another command is changing the keys of this cluster; run this again when it has ended");
  }
  const ClusterDir cluster = open_cluster(dir);
  // A newcomer may have no directory yet.
  const ReplicaId id = replica < kMaxReplicas ? ReplicaId(replica) : known_replica(cluster, replica);
  expect_stopped(cluster, id);
  CheckpointFile file = verified_checkpoint(path, std::exchange(bytes, {}), cluster);
  const Chain chain = audit::chain_with(file, cluster.config.chain());
  expect_no_member_key(cluster, id, chain.latest().configuration);
  if (const auto refusal = audit::refusal_of_restore(file, chain, cluster.config.clients))
    throw UserError(fmt::format("{}: {}", path, *refusal));
  if (const std::vector<Reconfiguration>& reconfigurations = chain.reconfigurations();
      !reconfigurations.empty() && reconfigurations.back().is_restore && reconfigurations.back().slot > file.sequence) {
    advice << "breakwater: the group was restored from the later checkpoint " << reconfigurations.back().slot.value
           << "; this replica can begin only if others have imported that one\n";
  }
  fill_store(cluster, id, file);
  return file;
}

}  // namespace breakwater
