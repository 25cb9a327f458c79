#include "app/admin/reconfig/data_dirs.hpp"

#include <fmt/format.h>

#include <cstring>

#include "app/admin/init.hpp"
#include "app/admin/ownership.hpp"
#include "app/admin/process/process.hpp"
#include "app/admin/reconfig/change_options.hpp"
#include "app/admin/reconfig/operator_session.hpp"
#include "app/admin/stores/supported_lmdb.hpp"
#include "app/node/os/process_table.hpp"
#include "app/node/startup/former_stores.hpp"
#include "sdk/config/key_files.hpp"
#include "store/files/durable_file.hpp"
#include "store/lmdb/salvage.hpp"

namespace breakwater {

namespace {
// A command may have waited long for its group. Meanwhile the cluster directory may have been replaced by another.
KeyFiles keys_to_change(const ClusterDir& cluster, const std::filesystem::path& directory) {
  open_again(cluster);
  return KeyFiles(directory);
}

void act_as_owner_of(const std::filesystem::path& dir) {
  if (const int error = become_owner_of(dir); error != 0) {
    throw UserError(fmt::format("cannot act as the owner of {}: {}; run this as that user, as with 'runuser -u'",
                                dir.string(), std::strerror(error)));
  }
}
}  // namespace

PublicKeys next_keys_in(const ClusterDir& cluster, const std::filesystem::path& directory) {
  const auto keys = keys_to_change(cluster, directory).next_or_new(cluster.config.chain());
  if (!keys) throw UserError(keys.error());
  return keys->public_keys();
}

PublicKeys new_keys_in(const ClusterDir& cluster, const std::filesystem::path& directory) {
  const auto keys = keys_to_change(cluster, directory).make_spare();
  if (!keys) throw UserError(keys.error());
  return keys->public_keys();
}

// The keys go first: a store without them cannot vote, but spare keys without their store might vote twice.
std::optional<std::filesystem::path> clear_data_dir(const ClusterDir& cluster, ReplicaId id,
                                                    std::filesystem::path place) {
  const std::filesystem::path data_dir = cluster.replica_dir(id);
  KeyFiles keys = keys_to_change(cluster, data_dir);
  if (const auto pid = running_replica(cluster.dir, id.value)) stop_processes({*pid}, std::chrono::seconds(10));
  wait_for_predecessor(cluster.dir, id.value);
  if (!std::filesystem::exists(data_dir)) return std::nullopt;
  for (const SecretKeys& spare : keys.spares()) {
    if (const auto erased = keys.erase(spare); !erased) throw UserError(erased.error());
  }
  if (const auto erased = keys.erase_current(); !erased) throw UserError(erased.error());
  const std::filesystem::path store = data_dir / "store";
  if (!std::filesystem::exists(store) || std::filesystem::is_empty(store)) {
    clear_write_failure(store);
    return std::nullopt;
  }
  if (place.empty()) place = path_for_former_store(data_dir);
  std::error_code error;
  std::filesystem::rename(store, place, error);
  if (error)
    throw UserError(
        fmt::format("{} cannot be put aside: {}; empty it, and run this again", store.string(), error.message()));
  static_cast<void>(sync_directory(data_dir));
  clear_write_failure(store);
  return place;
}

Member prepare_request(const ClusterDir& cluster, ReplicaId id, const std::string& address, bool is_lost) {
  const std::string name = fmt::format("replica {}", id.value);
  const Member* const present = cluster.config.member(id);
  if (address.empty() && present == nullptr)
    throw UserError(name + " is not a member yet; say where it will listen, with --host");
  Member member = address.empty() ? *present : address_of(cluster, id, address, "--host");
  if (is_lost) clear_data_dir(cluster, id);
  KeyFiles files(cluster.replica_dir(id));
  if (const std::optional<SecretKeys> current = files.current()) {
    if (running_replica(cluster.dir, id.value) || (present != nullptr && present->keys() == current->public_keys())) {
      throw UserError(name +
                      " has a member's keys, and gets new ones in every change; if its store is lost, add --lost");
    }
    if (cluster.config.chain().entry_with_key(current->public_keys().transport_key) == nullptr) {
      throw UserError(files.where() + " is not in this cluster.toml; take the latest cluster.toml first");
    }
    for (const SecretKeys& spare : files.spares()) {  // they may be old, and stolen
      if (present != nullptr && present->keys() == spare.public_keys()) continue;
      if (const auto erased = files.erase(spare); !erased) throw UserError(erased.error());
    }
    if (const auto erased = files.erase_current(); !erased)
      throw UserError(erased.error());  // of an ended configuration
  }
  const PublicKeys keys = next_keys_in(cluster, cluster.replica_dir(id));
  member.key = keys.key;
  member.transport_key = keys.transport_key;
  return member;
}

Member prepare_founding_request(const std::filesystem::path& dir, ReplicaId id, const std::string& address) {
  Member member = parse_address(id, address, "--host");
  if (member.replica_port == 0) throw UserError(fmt::format("--host {}: a new group needs HOST:PORT", address));
  const ClusterDir cluster{dir, {}};
  if (std::filesystem::exists(cluster.cluster_file()) || cluster.has_store(id))
    throw UserError(dir.string() + " belongs to a group already; leave --new out, or name another --dir");
  std::filesystem::create_directories(dir);
  act_as_owner_of(dir);
  const std::filesystem::path data_dir = cluster.replica_dir(id);
  if (std::filesystem::create_directory(data_dir))
    std::filesystem::permissions(data_dir, std::filesystem::perms::owner_all);
  std::optional<SecretKeys> keys = KeyFiles(data_dir).current();
  if (!keys) {
    keys = new_keys().secret;
    if (const auto written = write_secret_keys(data_dir / "key", *keys); !written)
      throw UserError(written.error().message);
  }
  member.key = keys->public_keys().key;
  member.transport_key = keys->public_keys().transport_key;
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
