#include "admin/reconfig/first_start.hpp"

#include <fmt/format.h>

#include "admin/files.hpp"
#include "admin/init.hpp"
#include "admin/reconfig/change_options.hpp"
#include "admin/reconfig/data_dirs.hpp"
#include "admin/reconfig/key_request.hpp"
#include "admin/reconfig/operator_session.hpp"
#include "admin/reconfig/published_file.hpp"
#include "node/host_waiter.hpp"
#include "node/monitoring/log.hpp"
#include "sdk/config/key_files.hpp"
#include "sdk/config/shell_path.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/durable_tree.hpp"
#include "store/lmdb/blank_store.hpp"

namespace breakwater {

namespace {

// What the replica's directory holds. admin/reconfig/first_start.hpp summarizes these cases.
enum class DirectoryState {
  unused,                // no key, and no store or one that was never used
  key_without_store,     // the store is lost, and the key may have voted
  former_member,         // a store without a key, and the group has no member with this id
  member_without_key,    // any other used store without a key; the replica reports that when it starts
  founder_not_in_group,  // a key made for a new group, with an unused store; the group exists without that key
  key_and_store,         // any other key with a store
};

bool needs_new_keys(DirectoryState state) {
  switch (state) {
    case DirectoryState::unused:
    case DirectoryState::former_member:
    case DirectoryState::founder_not_in_group: return true;
    case DirectoryState::key_without_store:
    case DirectoryState::member_without_key:
    case DirectoryState::key_and_store: break;
  }
  return false;
}

// The steps of a first start. It does not lock the replica's directory, so `group request --lost` can run meanwhile.
struct FirstStart {
  const FirstStartOptions& options;
  const ReplicaId id;
  ClusterDir cluster;
  const std::filesystem::path data_dir = cluster.replica_dir(id), store = data_dir / "store";
  const std::filesystem::path own_file = cluster.cluster_file();
  KeyFiles keys{data_dir};
  std::optional<PublicKeys> announced = {};
  bool has_lacked_store = false;

  // Brings the directory's cluster.toml in line with --cluster-file, or logs why not.
  void take_cluster_file(spdlog::logger& log) {
    if (options.cluster_file.empty() || !exists(own_file)) return;
    if (is_of_other_group(own_file, options.cluster_file)) {
      FileLock lock(cluster.dir / kKeysLock);
      if (lock.take() && has_only_asked_to_join()) return leave_group(log);
    }
    if (const auto unused = take_published_file(own_file, options.cluster_file, TakenFromFile::configurations))
      log.warn("{}", *unused);
  }

  // Whether the group in cluster.toml never admitted this replica, and no client or other replica here uses that file.
  bool has_only_asked_to_join() const {
    const auto is_neighbour = [&](ReplicaId other) { return other != id && exists(cluster.replica_dir(other)); };
    if (exists(cluster.dir / "clients") || std::ranges::any_of(cluster.data_dir_ids(), is_neighbour)) return false;
    if (is_locked(data_dir) || exists(symlink_status(data_dir / "key"))) return false;

    const auto is_admitted = [chain = cluster.config.chain()](const SecretKeys& spare) {
      return chain.entry_with_key(spare.public_keys().transport_key) != nullptr;
    };
    return keys.spares().empty() ? !has_store_file(store) : std::ranges::none_of(keys.spares(), is_admitted);
  }

  // Moves the old group's files aside, the keys with their store. After a crash, the next start finishes the move.
  void leave_group(spdlog::logger& log) {
    const std::filesystem::path aside = cluster.dir / ("other-group-" + to_hex(random_bytes(4)));
    create_directories_durably(aside);
    for (const std::filesystem::path& old : {data_dir, own_file}) {
      std::error_code error;
      if (exists(old)) rename(old, aside / old.filename(), error);
      if (!error && sync_directory(aside) && sync_directory(cluster.dir)) continue;
      remove(aside, error);  // only if it is empty
      throw UserError(
          fmt::format("{} is of another group than --cluster-file, and cannot be moved aside; start with a new --dir",
                      old.string()));
    }
    log.warn("--cluster-file {} is of another group than this replica had asked to join; its old files are in {}",
             options.cluster_file, aside.string());
  }

  // Warns if --host differs from the member's address. That is no error, because the group may have moved the member.
  void report_unused_host(spdlog::logger& log) const {
    const Member* const member = cluster.config.member(id);
    if (options.host.empty() || member == nullptr) return;
    if (!keys.current() && !keys.has_spare(member->keys())) return;  // not admitted yet: its request has the address

    const Member given = parse_address(id, options.host, "--host");
    if (given.host == member->host && (given.replica_port == 0 || given.replica_port == member->replica_port)) return;
    const std::string request =
        fmt::format("group request {} --id {} --host {} --lost", shell_path(data_dir.string() + ".request"), id.value,
                    shell_word(options.host));
    log.warn(
        "--host or BREAKWATER_HOST says {}, which is not used: the group has this replica at {}, port {}. If the group "
        "is right, correct the option. If only the port differs, an operator runs `breakwater group change --move "
        "{}`. For another host, and only if the others have a quorum, stop this replica, and let it join again with "
        "new keys: {}",
        options.host, member->host, member->replica_port, shell_word(fmt::format("{}={}", id.value, options.host)),
        command_for(cluster.dir, request));
  }

  // Returns what the replica waits for, or nothing if it can run.
  std::optional<std::string> step(spdlog::logger& log) {
    const std::string file = exists(own_file) || options.cluster_file.empty() ? own_file.c_str() : options.cluster_file;
    const bool has_group = std::filesystem::exists(file);
    const auto config = has_group ? load_cluster_config(file) : ClusterConfig();
    if (!config && !has_blank_store(cluster, id)) throw UserError(config.error().message);
    if (!config) return config.error().message;  // the file may be only half copied
    cluster.config = *config;

    if (auto cause = prepare_directory(file, has_group)) return cause;

    write_own_request(has_group, log);
    if (!has_group) return file + " is missing; copy it there from the operator's machine";
    if (!exists(own_file)) or_throw(save_cluster_config(own_file, cluster.config));
    return std::nullopt;
  }

  // Makes the key and the store if the directory needs them. Returns what the replica waits for, or nothing.
  std::optional<std::string> prepare_directory(const std::string& group_file, bool has_group) {
    switch (classify(has_group)) {
      case DirectoryState::key_without_store:
        has_lacked_store = true;  // the operator may now run `group request --lost`
        return lost_store_advice();
      case DirectoryState::founder_not_in_group:
        // Erase a key made for a new group only if the group runs without it: this cluster.toml may be here by mistake.
        if (answers_anonymous_query(cluster, std::chrono::milliseconds(500))) break;
        return group_file +
               " does not admit this replica, and its group does not answer; start the group, or replace the file";
      case DirectoryState::unused:
      case DirectoryState::former_member: break;
      case DirectoryState::member_without_key:
      case DirectoryState::key_and_store:
        if (has_lacked_store) break;  // `group request --lost` holds the lock until it is done
        return std::nullopt;
    }

    FileLock lock(cluster.dir / kKeysLock);
    if (!lock.take() || is_locked(data_dir)) return "another process is using " + cluster.dir.string();
    if (needs_new_keys(classify(has_group))) make_keys(has_group);  // another process may have changed the directory
    return std::nullopt;
  }

  DirectoryState classify(bool has_group) const {
    if (has_key_file()) {
      if (!has_store_file(store)) return DirectoryState::key_without_store;
      const auto current = keys.current();
      const bool is_unknown_to_group =
          has_group && current &&
          cluster.config.chain().entry_with_key(current->public_keys().transport_key) == nullptr;
      return is_unknown_to_group && has_blank_store(cluster, id) ? DirectoryState::founder_not_in_group
                                                                 : DirectoryState::key_and_store;
    }

    if (!has_store_file(store)) return DirectoryState::unused;
    const Member* const member = cluster.config.member(id);
    if (has_group && (member == nullptr || member->is_vacant())) return DirectoryState::former_member;
    return has_blank_store(cluster, id) ? DirectoryState::unused : DirectoryState::member_without_key;
  }

  std::string lost_store_advice() const {
    const auto fix = exists(own_file) ? "run: " + command_for(cluster.dir, lost_store_request(id)) : "erase the key";
    return store.string() + " is missing or empty, so its key must not vote again; mount its disk, or " + fix;
  }

  // Whether the directory has a current or spare key file, readable or not.
  bool has_key_file() const {
    const auto is_spare = [](const auto& entry) { return entry.path().filename().string().starts_with("key.next-"); };
    return exists(symlink_status(data_dir / "key")) ||
           std::ranges::any_of(std::filesystem::directory_iterator(data_dir), is_spare);
  }

  // Makes new keys and a store, and erases the current key, if there is one. The caller holds kKeysLock.
  void make_keys(bool has_group) {
    address();  // throws before any key is made if the address is missing
    if (!has_group) return make_founder_dir(cluster, id, SecretKeys::random());
    if (!exists(own_file)) or_throw(save_cluster_config(own_file, cluster.config));
    or_throw(keys.erase_current());
    if (has_blank_store(cluster, id)) remove(cluster.store_file(id));
    newcomer_keys(cluster, id);
  }

  Member address() const {
    if (options.host.empty() && cluster.config.member(id) != nullptr) return *cluster.config.member(id);
    Member member = options.host.empty() ? Member() : parse_address(id, options.host, "--host");
    if (member.replica_port != 0) return member;
    throw UserError("a new replica needs its address; give HOST:PORT with --host or BREAKWATER_HOST");
  }

  void write_own_request(bool has_group, spdlog::logger& log) {
    const auto own = has_group ? keys.next(cluster.config.chain()) : keys.current();
    if (!own || std::exchange(announced, own->public_keys()) == own->public_keys()) return;
    if (has_group ? exists(data_dir / "key") : !has_blank_store(cluster, id)) return;  // it is a member
    const std::string file = options.request_file.empty() ? data_dir.string() + ".request" : options.request_file;
    if (!options.host.empty() || !is_request_for(file, *announced)) {
      if (options.host.empty() && cluster.config.member(id) == nullptr) return;  // another command made these keys
      Member member = address();
      member.set_keys(*announced);
      write_request(file, has_group ? cluster.id() : kNewCluster, member, true);
    }
    log.warn("it asks to join with the keys of fingerprint {}; give {} to an operator, for 'breakwater {} --request'",
             fingerprint(*announced), file, has_group ? "group change" : "init");
  }
};

}  // namespace

void prepare_first_start(const ReplicaOptions& replica, const FirstStartOptions& options) {
  if (replica.id.value >= kMaxReplicas) throw UserError(fmt::format("--id must be below {}", kMaxReplicas));
  FirstStart start{options, replica.id, {replica.cluster, {}}};
  start.cluster.config = load_cluster_config(start.cluster.cluster_file()).value_or(ClusterConfig());
  if (!exists(start.data_dir) && options.cluster_file.empty()) start.address();  // throws before any file is made
  create_directories_durably(replica.cluster);
  act_as_owner_of(replica.cluster);
  const auto log = make_log(replica.id, {replica.logs_json ? "json" : start.cluster.config.log.format, "info"});
  start.take_cluster_file(*log);
  if (create_directories_durably(start.data_dir)) permissions(start.data_dir, std::filesystem::perms::owner_all);

  HostWaiter waiter(*log);
  HealthListener health(start.data_dir);
  while (const auto cause = start.step(*log)) waiter.pause(*cause, health);
  start.report_unused_host(*log);
}

}  // namespace breakwater
