#include "admin/reconfig/data_dirs.hpp"

#include <fcntl.h>
#include <fmt/format.h>

#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <cstring>

#include "admin/files.hpp"
#include "admin/health/group_status.hpp"
#include "admin/init.hpp"
#include "admin/process/process.hpp"
#include "admin/process/stop.hpp"
#include "admin/reconfig/change_options.hpp"
#include "admin/reconfig/operator_session.hpp"
#include "admin/stores/local_stores.hpp"
#include "admin/stores/store_files.hpp"
#include "core/text/named_replicas.hpp"
#include "node/last_error.hpp"
#include "node/monitoring/health.hpp"
#include "node/old_copy.hpp"
#include "replica/reconfig/membership/membership_record.hpp"
#include "sdk/config/key_files.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/durable_tree.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/files/new_files.hpp"
#include "store/files/system_errors.hpp"
#include "store/lmdb/blank_store.hpp"
#include "store/lmdb/salvage.hpp"
#include "store/wal/wal_disk.hpp"

namespace breakwater {

namespace {
// Opens a directory's key files, after checking that the cluster directory was not replaced while the command waited.
KeyFiles keys_to_change(const ClusterDir& cluster, const std::filesystem::path& directory) {
  open_again(cluster);
  return KeyFiles(directory);
}

// Links or copies the store's files into `former_dir`, and syncs. The store's directory stays: it may be a volume.
void keep_store_in(const std::filesystem::path& former_dir, const std::filesystem::path& store) {
  std::error_code error;
  const auto keep = [&](const char* name) {
    if (!std::filesystem::exists(store / name)) return true;
    std::filesystem::create_hard_link(std::filesystem::canonical(store / name), former_dir / name, error);
    if (error && create_empty_file(former_dir / name))
      copy_file(store / name, former_dir / name, std::filesystem::copy_options::overwrite_existing, error);
    const FileDescriptor kept(::open((former_dir / name).c_str(), O_RDONLY | O_CLOEXEC));
    return !error && kept.is_open() && ::fsync(kept.get()) == 0;
  };
  if (make_directory(former_dir, S_IRWXU) && std::ranges::all_of(kStoreFiles, keep) && sync_directory(former_dir) &&
      sync_directory(former_dir.parent_path()))
    return;
  const std::string why = error ? error.message() : std::strerror(errno);
  std::filesystem::remove_all(former_dir, error);
  throw UserError(fmt::format("{} cannot be kept as {}: {}; nothing was erased. Move it away, and run this again",
                              store.string(), former_dir.string(), why));
}

// Whether the directory has the keys of the member `id`. A key that cluster.toml does not know may be a later one.
bool has_member_keys(const ClusterDir& cluster, ReplicaId id) {
  const Member* const member = cluster.config.member(id);
  if (member == nullptr) return false;
  const KeyFiles files(cluster.replica_dir(id));
  if (files.has_spare(member->keys())) return true;
  const std::optional<SecretKeys> current = files.current();
  if (!current) return false;
  const PublicKeys keys = current->public_keys();
  return keys == member->keys() || cluster.config.chain().entry_with_key(keys.transport_key) == nullptr;
}

// Returns what a running member does, or nothing if the process is no member, or has given up its vote for good.
// A member that repairs, pauses, catches up or hangs may vote again at any moment.
std::optional<std::string> activity_of_member(const ClusterDir& cluster, ReplicaId id) {
  const std::optional<StatusReport> report = ask_health(cluster.replica_dir(id), std::chrono::seconds(2));
  if (report && votes(*report)) return "works";
  if (!has_member_keys(cluster, id) || (report && report->role == ReplicaRole::quarantined)) return std::nullopt;
  return report && report->role == ReplicaRole::repairing ? "repairs its store" : "runs";
}

// Whether the member may need a change to vote again. If its directory is not here, only an answer shows otherwise.
bool may_be_lost(const ClusterDir& cluster, const Member& member) {
  if (member.is_vacant()) return true;
  if (!has_local_data_dir(cluster, member)) return !is_listening(member);
  if (has_lost_keys_or_store(cluster, member)) return true;
  return !is_running(cluster, member.id) && is_refused_at_start(cluster, member.id);
}

// Only a quorum can admit new keys. So once too few members are left for one, only a restore helps.
void expect_quorum_without(const ClusterDir& cluster, ReplicaId id) {
  std::set<ReplicaId> lost;
  for (const auto& [other, member] : cluster.config.replicas) {
    if (other != id && may_be_lost(cluster, member)) lost.insert(other);
  }
  const Quorums quorums = cluster.quorums();
  if (lost.empty() || quorums.n - lost.size() > quorums.quorum || is_refused_at_start(cluster, id)) return;
  throw UserError(
      fmt::format("replica {} has its keys and a store to start from, and the group has no quorum without it, because "
                  "it cannot count on {}; check the id, and start the group. Nothing was changed",
                  id.value, named_replicas(lost)));
}
}  // namespace

PublicKeys next_keys_in(const ClusterDir& cluster, const std::filesystem::path& directory) {
  return or_throw(keys_to_change(cluster, directory).next_or_new(cluster.config.chain())).public_keys();
}

PublicKeys new_keys_in(const ClusterDir& cluster, const std::filesystem::path& directory) {
  return or_throw(keys_to_change(cluster, directory).make_spare()).public_keys();
}

// The new store records that it has not voted in the first configuration, so no first member's key can run on it.
PublicKeys newcomer_keys(const ClusterDir& cluster, ReplicaId id) {
  const std::filesystem::path data_dir = cluster.replica_dir(id), store = data_dir / "store";
  if (!has_store_file(store)) {
    KeyFiles files = keys_to_change(cluster, data_dir);
    for (const SecretKeys& spare : files.spares()) or_throw(files.erase(spare));
    create_directories_durably(data_dir);
    clear_old_copy_mark(store);
    if (!files.current()) clear_lost_store_mark(data_dir);
    clear_last_error(data_dir);
    or_throw(create_blank_store(store, id, {membership_record({cluster.config.cluster, false, {}})}));
  }
  return next_keys_in(cluster, data_dir);
}

bool has_blank_store(const ClusterDir& cluster, ReplicaId id) {
  const std::filesystem::path directory = cluster.replica_dir(id) / "store";
  if (!has_store_file(directory)) return false;
  const auto disk = or_throw(WalDisk::open(directory, OpenMode::read_only));
  const auto store = Store::open(*disk, {{}, id});
  return store && store->was_blank();
}

void expect_blank_store(const ClusterDir& cluster, ReplicaId id) {
  if (has_blank_store(cluster, id)) return;
  throw UserError(
      fmt::format("{} has lost its store, or was a member before; move it away, and make a new request with "
                  "'breakwater group request --new'",
                  cluster.replica_dir(id).string()));
}

void expect_no_sound_member(const ClusterDir& cluster, ReplicaId id, const std::set<ReplicaId>& faulty) {
  if (faulty.contains(id) || !has_store_file(cluster.replica_dir(id) / "store")) return;
  if (!is_running(cluster, id)) {
    if (has_member_keys(cluster, id)) expect_quorum_without(cluster, id);
    return;
  }
  const std::optional<std::string> activity = activity_of_member(cluster, id);
  if (!activity) return;
  const std::string stop = replica_pid(cluster, id) ? "stop it first" : describe_hidden({id});
  throw UserError(
      fmt::format("replica {0} {1}, and the group may need its vote; check the id. 'breakwater group change --rotate "
                  "{0}' gives it new keys. If its store must go, {2}. Nothing was changed",
                  id.value, *activity, stop));
}

// Erases the keys before the store: a store without keys cannot vote, but keys without their store might vote twice.
void clear_data_dir(const ClusterDir& cluster, ReplicaId id, std::ostream& progress,
                    const std::set<ReplicaId>& faulty) {
  const std::filesystem::path data_dir = cluster.replica_dir(id);
  KeyFiles keys = keys_to_change(cluster, data_dir);
  const std::filesystem::path store = data_dir / "store";
  if (!std::filesystem::exists(data_dir)) return;
  if (::access(store.c_str(), W_OK) != 0 && errno != ENOENT)
    throw UserError(
        fmt::format("{} cannot be changed, so nothing was erased; {}", store.string(), fix_for_errno(errno)));
  or_throw(keys.can_change());
  if (std::filesystem::is_symlink(store) && !std::filesystem::exists(store))
    throw UserError(store.string() +
                    " is a link to nothing, so nothing was erased; mount its disk, or remove the link");
  expect_no_sound_member(cluster, id, faulty);
  stop_replica(cluster, id);
  const auto former_dir =
      std::filesystem::exists(store / kDataFile) ? std::optional(path_for_former_store(data_dir)) : std::nullopt;
  if (former_dir) keep_store_in(*former_dir, store);
  for (const SecretKeys& spare : keys.spares()) or_throw(keys.erase(spare));
  or_throw(keys.erase_current());
  for (const char* const file : {kDataFile, kLockFile, kWalFile}) std::filesystem::remove(store / file);
  static_cast<void>(sync_directory(store));
  clear_write_failure(store);
  if (former_dir)
    progress << "the old store of replica " << id.value << " is now " << former_dir->string() << std::endl;
}

Member prepare_request(const ClusterDir& cluster, ReplicaId id, const std::string& address, bool is_lost,
                       std::ostream& progress) {
  const std::string name = fmt::format("replica {}", id.value);
  const Member* const present = cluster.config.member(id);
  if (address.empty() && present == nullptr)
    throw UserError(name + " is not a member yet; check the id, or say where it will listen, with --host");
  Member member = address.empty() ? *present : address_of(cluster, id, address, "--host");
  if (is_lost) clear_data_dir(cluster, id, progress);
  KeyFiles files(cluster.replica_dir(id));
  if (const std::optional<SecretKeys> current = files.current()) {
    if (is_running(cluster, id) || (present != nullptr && present->keys() == current->public_keys())) {
      throw UserError(
          name +
          " has a member's keys, and gets new ones in every change; if its store is lost, stop it, and add --lost");
    }
    if (cluster.config.chain().entry_with_key(current->public_keys().transport_key) == nullptr) {
      throw UserError(files.where() + " is not in this cluster.toml; take the latest cluster.toml first");
    }
    for (const SecretKeys& spare : files.spares()) {  // these unused keys may be old, and stolen
      if (present != nullptr && present->keys() == spare.public_keys()) continue;
      or_throw(files.erase(spare));
    }
    or_throw(files.erase_current());  // its configuration has ended
  }
  member.set_keys(newcomer_keys(cluster, id));
  return member;
}

Member prepare_founding_request(const std::filesystem::path& dir, ReplicaId id, const std::string& address) {
  Member member = parse_address(id, address, "--host");
  if (member.replica_port == 0) throw UserError(fmt::format("--host {}: a new group needs HOST:PORT", address));
  const ClusterDir cluster{dir, {}};
  if (std::filesystem::exists(cluster.cluster_file()))
    throw UserError(dir.string() + " belongs to a group already; leave --new out, or name another --dir");
  create_directories_durably(dir);
  act_as_owner_of(dir);
  std::optional<SecretKeys> keys = KeyFiles(cluster.replica_dir(id)).current();
  if (keys || cluster.has_store(id)) expect_blank_store(cluster, id);
  if (!keys) make_founder_dir(cluster, id, keys.emplace(SecretKeys::random()));
  member.set_keys(keys->public_keys());
  return member;
}

ClusterLock::ClusterLock(const std::filesystem::path& dir) {
  expect_supported_lmdb();
  open_cluster(dir);
  act_as_owner_of(dir);
  if (!lock_.emplace(dir / kKeysLock).take()) {
    throw refused("another command is changing this cluster; see 'breakwater group show' when it has ended");
  }
}

}  // namespace breakwater
