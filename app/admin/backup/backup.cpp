#include "app/admin/backup/backup.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <thread>
#include <utility>

#include "app/admin/file_lock.hpp"
#include "app/admin/ownership.hpp"
#include "app/admin/process/process.hpp"
#include "app/admin/stores/former_stores.hpp"
#include "app/admin/stores/proof_file.hpp"
#include "app/admin/stores/store_files.hpp"
#include "app/node/host/store_identity.hpp"
#include "app/node/old_copy.hpp"
#include "store/lmdb/salvage.hpp"
#include "store/wal/store_guard.hpp"

namespace breakwater {

namespace {

using audit::ExportFile;
using audit::Uncertified;

constexpr std::chrono::milliseconds kExportPause(2);

void expect_secure(const ClusterConfig& config) {
  if (const std::string warning = config.bench.warning(); !warning.empty()) throw UserError("this group is " + warning);
}

std::unique_ptr<StoreFile> open_for_export(const ClusterDir& cluster, ReplicaId id, bool runs) {
  const std::filesystem::path directory = cluster.replica_dir(id) / "store";
  if (runs) {
    or_throw(try_reading(directory));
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

void expect_valid(const std::string& path, const ExportFile& file, const Chain& chain, Uncertified uncertified) {
  if (const auto refusal = audit::refusal_of(file, chain, uncertified))
    throw UserError(fmt::format("{}: {}", path, *refusal));
}

ExportFile read_unverified(const std::string& path) {
  const auto bytes = read_proof_file(path, audit::kMaxExportBytes);
  if (!bytes) throw UserError(fmt::format("{}: {}", path, bytes.error()));
  auto file = audit::decode_export(*bytes);
  if (!file) throw UserError(fmt::format("{}: {}", path, file.error()));
  return std::move(*file);
}

// Returns only a file that others will accept.
std::expected<ExportFile, std::string> try_export(Store& store, const Chain& chain, Uncertified uncertified) {
  auto file = audit::make_export(store, chain, uncertified);
  if (!file) return std::unexpected(file.error().message);
  if (const auto refusal = audit::refusal_of(*file, chain, uncertified))
    return std::unexpected(fmt::format("{} is not valid: {}; export another replica's", store.where(), *refusal));
  return std::move(*file);
}

}  // namespace

VerifiedExports read_exports(const std::vector<std::string>& paths, const ClusterDir& cluster,
                             Uncertified uncertified) {
  expect_secure(cluster.config);
  VerifiedExports exports{cluster.config.chain(), {}};
  for (const std::string& path : paths) {
    exports.files[path] = read_unverified(path);
    exports.chain = audit::chain_with(exports.files[path], std::move(exports.chain));
  }
  for (const auto& [path, file] : exports.files) expect_valid(path, file, exports.chain, uncertified);
  return exports;
}

void fill_store(const ClusterDir& cluster, ReplicaId id, const ExportFile& file, bool votes) {
  const std::filesystem::path data_dir = cluster.replica_dir(id), directory = data_dir / "store";
  const std::filesystem::path former_dir = path_for_former_store(data_dir);
  const std::string remedy = fmt::format("; put it aside: mv {} {}", directory.string(), former_dir.string());
  // The old store was put aside. An empty directory or a link may be a disk that is not mounted, so their mark stays.
  if (!std::filesystem::exists(std::filesystem::symlink_status(directory))) clear_write_failure(directory);
  const auto opened = or_throw(open_checked(directory, remedy));
  auto store = or_throw(Store::open(*opened.disk, store_identity(cluster.config, id)));
  if (!store.is_empty()) throw UserError(fmt::format("{} holds a store already{}", directory.string(), remedy));
  clear_old_copy_mark(directory);
  or_throw(audit::fill(store, file, cluster.config.chain(), votes));
}

ExportFile export_store(const ClusterDir& cluster, std::uint32_t replica, const std::string& path,
                        std::chrono::milliseconds timeout) {
  expect_secure(cluster.config);
  const ReplicaId id = known_replica(cluster, replica);
  or_throw(can_write_new_file(path));
  const bool runs = is_running(cluster, id);
  const auto store = open_for_export(cluster, id, runs);
  const Chain chain = cluster.config.chain();
  const auto began = std::chrono::steady_clock::now();
  const auto has_time = [&](auto limit) { return runs && std::chrono::steady_clock::now() < began + limit; };
  // The certificate of a running replica usually comes at once. It never comes if the group has lost its quorum.
  for (;; std::this_thread::sleep_for(kExportPause)) {
    const bool is_last_attempt = !has_time(timeout);
    auto file = try_export(store->store(), chain, has_time(timeout / 2) ? Uncertified::refuse : Uncertified::accept);
    if (!file && is_last_attempt) throw UserError(file.error());
    if (!file) continue;
    or_throw(write_new_file(path, audit::encode(*file), cluster.dir));
    return std::move(*file);
  }
}

ExportFile import_checkpoint(const std::filesystem::path& dir, std::uint32_t replica, const std::string& path,
                             std::ostream& advice) {
  ExportFile file = read_unverified(path);  // perhaps only root may read it
  const bool was_root = ::geteuid() == 0;
  act_as_owner_of(dir);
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
  expect_secure(cluster.config);
  expect_valid(path, file, cluster.config.chain(), Uncertified::refuse);
  const Chain chain = audit::chain_with(file, cluster.config.chain());
  expect_no_member_key(cluster, id, chain.latest().configuration);
  fill_store(cluster, id, file, false);
  return file;
}

}  // namespace breakwater
