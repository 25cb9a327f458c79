#include "admin/backup/backup.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "admin/files.hpp"
#include "admin/stores/local_stores.hpp"
#include "admin/stores/store_files.hpp"
#include "audit/export/survivors.hpp"
#include "core/text/printable.hpp"
#include "node/host/shared_settings.hpp"
#include "node/old_copy.hpp"
#include "replica/repair/store_guard.hpp"
#include "sdk/config/shell_path.hpp"
#include "store/files/input_file.hpp"
#include "store/lmdb/salvage.hpp"

namespace breakwater {

namespace {

using audit::ExportFile;
using audit::Uncertified;

// Refuses a replica that holds a member's key: a new store has none of the votes that the key has signed.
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
  constexpr InputKind kExport{.name = "an export",
                              .max_bytes = audit::kMaxExportBytes,
                              .fix = "name a file that 'breakwater store export' has written",
                              .magic = audit::kExportMagic};
  auto file = audit::decode_export(as_bytes(or_throw(read_input(path, kExport))));
  if (!file) throw UserError(fmt::format("{}: {}", path, file.error()));
  return std::move(*file);
}

// The first configuration's settings are not signed, so two copies of cluster.toml may disagree on them.
void expect_same_settings(const std::string& path, const ExportFile& file, const ClusterConfig& config) {
  const bool needs_first_settings = file.reconfigurations.empty() || file.sequence < file.reconfigurations.front().slot;
  if (!file.has_origin() || !needs_first_settings) return;

  SharedSettings theirs = file.origin.settings, ours = store_identity(config, file.replica).settings;
  for (const auto& [name, value] : ours) theirs.try_emplace(name, "nothing");
  theirs.erase("engines");  // a restore may move a group to a program with other engines
  for (const auto& [name, value] : theirs) {
    const std::string& own = ours.try_emplace(name, "nothing").first->second;
    if (own == value) continue;
    throw UserError(
        fmt::format("{}: its group ran with {} = {}, but this cluster.toml has {}; take a host's cluster.toml, or "
                    "correct this one, or leave that file out if you do not trust its host",
                    path, printable(name), printable(value), own));
  }
}

}  // namespace

void expect_secure(const ClusterConfig& config) {
  if (const std::string warning = config.bench.warning(); !warning.empty()) throw UserError("this group is " + warning);
}

VerifiedExports read_exports(const std::vector<std::string>& paths, const ClusterDir& cluster,
                             Uncertified uncertified) {
  expect_secure(cluster.config);
  VerifiedExports exports{cluster.config.chain(), {}};
  for (const std::string& path : paths) {
    exports.files[path] = read_unverified(path);
    exports.chain = audit::chain_with(exports.files[path], std::move(exports.chain));
  }
  for (auto& [path, file] : exports.files) {
    expect_valid(path, file, exports.chain, uncertified);
    file.is_authentic = audit::is_signed_by_member(file, exports.chain.latest().configuration);
  }

  const std::set<ReplicaId> convicted =
      audit::convicted_members(exports.files, {exports.chain, cluster.config.clients});
  const bool has_other_claims = std::ranges::any_of(exports.files, [&](const auto& named) {
    return named.second.has_origin() && !convicted.contains(named.second.replica);
  });
  for (auto& [path, file] : exports.files) {
    if (has_other_claims && convicted.contains(file.replica)) {
      file.origin.last_root.reset();
      file.origin.group_slot = {};
    } else {
      expect_same_settings(path, file, cluster.config);
    }
  }
  return exports;
}

void fill_store(const ClusterDir& cluster, ReplicaId id, const ExportFile& file, bool votes) {
  const std::filesystem::path data_dir = cluster.replica_dir(id), directory = data_dir / "store";
  const std::filesystem::path former_dir = path_for_former_store(data_dir);
  const std::string remedy = fmt::format("; put it aside: mv {} {}", shell_path(directory), shell_path(former_dir));
  // Forget the old store's write failure, unless the directory or a link exists: it may be a disk that is not mounted.
  if (!std::filesystem::exists(std::filesystem::symlink_status(directory))) clear_write_failure(directory);
  const auto disk = or_throw(open_sound(directory, remedy));
  auto store = or_throw(Store::open(*disk, store_identity(cluster.config, id)));
  if (!store.is_empty()) throw UserError(fmt::format("{} holds a store already{}", directory.string(), remedy));
  clear_old_copy_mark(directory);
  or_throw(audit::fill(store, file, cluster.config.chain(), votes));
}

ExportFile import_checkpoint(const std::filesystem::path& dir, std::uint32_t replica, const std::string& path,
                             std::ostream& advice) {
  ExportFile file = read_unverified(path);  // before dropping root's privileges, which reading may need
  const bool was_root = ::geteuid() == 0;
  act_as_owner_of(dir);
  if (was_root && ::geteuid() != 0)
    advice << "breakwater: acting as the owner of " << dir.string() << ", not as root\n";
  FileLock lock(open_cluster(dir).dir / kKeysLock);
  if (!lock.take()) {
    throw UserError("another command is changing the keys of this cluster; run this again when it has ended");
  }
  const ClusterDir cluster = open_cluster(dir);
  // Accept any valid id, because a joining replica may have no directory yet.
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
