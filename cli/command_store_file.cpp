// store export, import, verify: a checkpoint as a portable file.
#include <cstring>
#include <iostream>
#include <memory>
#include <thread>

#include "audit/checkpoint_file.hpp"
#include "cli/commands.hpp"
#include "cli/output.hpp"
#include "crypto/authenticator.hpp"
#include "harbor/engine_tools.hpp"
#include "harbor/file_lock.hpp"
#include "harbor/former_configs.hpp"
#include "harbor/group_status.hpp"
#include "harbor/init_harbor.hpp"
#include "harbor/offline_store.hpp"
#include "harbor/ownership.hpp"
#include "harbor/proof_file.hpp"
#include "harbor/store_files.hpp"
#include "node/engine_config.hpp"
#include "node/first_start.hpp"
#include "node/former_stores.hpp"
#include "node/lowest_request.hpp"
#include "replica/membership.hpp"

namespace breakwater::cli {

namespace {

using audit::CheckpointFile;

struct FileArguments {
  std::uint32_t replica = 0;
  std::string file, roster;
  bool whole_group = false;
};

std::string described(const CheckpointFile& file) {
  std::string text = "checkpoint " + std::to_string(file.sequence.value) + " of cluster " +
                     to_hex(file.cluster.view()).substr(0, 16) + ", " + std::to_string(file.leaves.size()) +
                     " leaves, root " + to_hex(file.root.view()).substr(0, 16);
  if (!file.certificate) return text + "; unsigned: this group's replicas sign nothing, nobody vouches for it";
  text += ", certified by";
  for (const Certificate::Entry& entry : file.certificate->entries) text += " " + std::to_string(entry.signer.value);
  return text;
}

Json file_json(const CheckpointFile& file) {
  Json signers = Json::array();
  if (file.certificate) {
    for (const Certificate::Entry& entry : file.certificate->entries) signers.push_back(entry.signer.value);
  }
  return {{"format", audit::kCheckpointFormat},
          {"cluster", to_hex(file.cluster.view())},
          {"engine", file.engine},
          {"sequence", file.sequence.value},
          {"root", to_hex(file.root.view())},
          {"leaves", file.leaves.size()},
          {"certified", file.certificate.has_value()},
          {"signers", std::move(signers)}};
}

void tell(const GlobalOptions& options, const CheckpointFile& file, const std::string& done) {
  if (options.json) print_json(file_json(file));
  else std::cout << done << ": " << described(file) << "\n";
}

std::optional<std::string> refusal_of(const CheckpointFile& file, const ClusterConfig& config) {
  const Roster roster = config.roster();
  const Ed25519Checker checker(roster);
  return audit::refusal_of(file, config.cluster, config.engine, audit_group(config, roster, checker));
}

// Throws UserError if this group cannot trust the file.
CheckpointFile believed(const std::string& path, const Harbor& harbor) {
  const auto bytes = read_proof_file(path, audit::kMaxCheckpointBytes);
  if (!bytes) throw UserError(path + ": " + bytes.error());
  auto file = audit::decode_checkpoint_file(*bytes);
  if (!file) throw UserError(path + ": " + file.error());
  const auto refusal = refusal_of(*file, harbor.config);
  if (!refusal) return std::move(*file);
  const std::vector<FormerConfig> former = former_configs(harbor);
  const auto its_time =
      std::ranges::find_if(former, [&](const FormerConfig& f) { return !refusal_of(*file, f.config); });
  if (its_time == former.end()) throw UserError(path + ": " + *refusal);
  throw UserError(path + ": it dates from before the group was restored from checkpoint " +
                  std::to_string(its_time->given_up_at.value) + "; to continue from this file instead, " +
                  "save the present cluster.toml, and put the former one back on every host: it is kept as " +
                  its_time->file.string());
}

// Throws UserError if a readmission takes effect at a later checkpoint. A group restored from this file would never
// reach that checkpoint.
void expect_whole_membership(const CheckpointFile& file, const Harbor& harbor, const Roster& roster) {
  Membership members(roster.apart(), harbor.config.group_rules());
  for (const auto& [key, value] : file.leaves) {
    if (Membership::owns(key)) members.load_leaf(key, value);
  }
  for (const Readmission& r : members.readmissions()) {
    if (r.era.effective <= file.sequence) continue;
    throw UserError("a group cannot be restored from checkpoint " + std::to_string(file.sequence.value) +
                    ": the new keys of replica " + std::to_string(r.replica.value) + " count from checkpoint " +
                    std::to_string(r.era.effective.value) + " on; export again after that one");
  }
}

int export_checkpoint(const GlobalOptions& options, const FileArguments& a) {
  const Harbor harbor = open_harbor(options.harbor());
  const ReplicaId id = stopped_replica(harbor, a.replica);
  if (auto possible = can_write_new_file(a.file); !possible) throw UserError(possible.error());
  const FileCheck found = check_offline(harbor, id);
  if (!found.sound()) {
    throw UserError((harbor.replica_dir(id) / "store").string() + " is damaged: " + found.problems().front() +
                    "; export another replica's");
  }
  const auto store = StoreFile::open(harbor, id);
  const Roster roster = harbor.config.roster();
  const Ed25519Checker checker(roster);
  const audit::Group group = audit_group(harbor.config, roster, checker);
  const auto file = audit::read_checkpoint(store->store(), harbor.config.cluster, harbor.config.engine, group);
  if (!file) throw UserError(file.error().message);
  // Write only a file that others will accept.
  if (const auto refusal = audit::refusal_of(*file, harbor.config.cluster, harbor.config.engine, group)) {
    throw UserError(store->store().where() + ": its checkpoint is not valid: " + *refusal +
                    "; export another replica's");
  }
  expect_whole_membership(*file, harbor, roster);
  if (auto written = write_new_file(a.file, audit::encode(*file), harbor.dir); !written)
    throw UserError(written.error());
  tell(options, *file, a.file);
  return kDone;
}

// This slot comes before every checkpoint, so a replica that starts from a checkpoint knows the keys announced here.
constexpr SequenceNumber kBeforeAnyCheckpoint(1);

// A group restored from a checkpoint does not know of later readmissions, and would never reach the slots where they
// take effect. So their keys count from the checkpoint on. The change is the same on each host, and is made once.
// Returns whether cluster.toml must be rewritten.
bool count_keys_from(SequenceNumber checkpoint, Harbor& harbor, bool whole_group) {
  const auto count_from_there = [&](SequenceNumber& readmitted, SequenceNumber& effective) {
    if (effective <= checkpoint) return;
    readmitted = kBeforeAnyCheckpoint;
    effective = checkpoint;
  };
  std::string whose;
  for (auto& [id, replica] : harbor.config.replicas) {
    if (replica.effective > checkpoint) whose += (whose.empty() ? "" : ", ") + std::to_string(id.value);
    count_from_there(replica.readmitted, replica.effective);
    for (EarlierKeys& earlier : replica.earlier) count_from_there(earlier.era.readmitted, earlier.era.effective);
  }
  if (whose.empty()) return false;
  if (!whole_group) {
    throw UserError("this checkpoint is from before the latest keys of replica " + whose +
                    "; to restore the whole group from it, add --whole-group on every host; to bring back one " +
                    "replica, use 'breakwater rejoin'");
  }
  return true;
}

// A replica may lose its key with its disk. Raft has no readmission, so a restore gives the replica a new key. In Raft
// a key only protects connections and signs nothing. Returns whether cluster.toml must be rewritten.
bool replace_lost_key(ReplicaId id, Harbor& harbor) {
  const std::filesystem::path file = harbor.replica_dir(id) / "key";
  if (harbor.config.kind().readmits || std::filesystem::exists(file)) return false;
  const NewKeys keys = new_keys();
  std::filesystem::create_directories(harbor.replica_dir(id));
  if (const auto written = write_secret_keys(file, keys.secret); !written) throw UserError(written.error().message);
  static_cast<void>(give_to_owner_of(harbor.dir, harbor.replica_dir(id)));
  ReplicaEntry& replica = harbor.config.replicas.at(id);
  replica.key = keys.key;
  replica.curve_key = keys.curve_key;
  std::cerr << "breakwater: replica " << id.value
            << " had lost its key and has a new one; before any replica starts, copy " << harbor.cluster_file().string()
            << " to every host and client\n";
  return true;
}

// A restored group decides the slots after the checkpoint again. Old signatures for those slots must not count, or one
// replica with its old store could lead the others back. So each replica gets a new key, and only that key counts for
// those slots.
void renew_key(ReplicaId id, SequenceNumber checkpoint, Harbor& harbor) {
  ReplicaEntry& replica = harbor.config.replicas.at(id);
  const std::filesystem::path key = harbor.replica_dir(id) / "key";
  const std::filesystem::path kept = key.string() + "." + std::to_string(replica.incarnation.value);
  // After a restore that was given up, either file may hold a key that cluster.toml does not know.
  const auto present = load_secret_keys(key);
  const bool is_known = present && SigningKey::from_seed(present->seed).public_key() == replica.key;
  if (!is_known && std::filesystem::exists(kept)) std::filesystem::remove(key);
  else if (std::filesystem::exists(key)) std::filesystem::rename(key, kept);
  const NewKeys keys = new_keys();
  if (const auto written = write_secret_keys(key, keys.secret); !written) throw UserError(written.error().message);
  static_cast<void>(give_to_owner_of(harbor.dir, harbor.replica_dir(id)));
  // The new store needs no earlier key, and no earlier store may be put back.
  const std::filesystem::path mark = harbor.replica_dir(id) / "began-empty";
  std::filesystem::remove(mark);
  std::filesystem::remove(harbor.replica_dir(id) / "rejoin");  // an unfinished readmission ends here
  const Bytes incarnation = to_bytes(std::to_string(replica.incarnation.next().value) + "\n");
  if (const auto written = write_new_file(mark, incarnation, harbor.dir); !written) throw UserError(written.error());
  replica.succeed({replica.incarnation.next(), kBeforeAnyCheckpoint, checkpoint}, keys.key, keys.curve_key);
  std::cerr << "breakwater: replica " << id.value << " has a new key; copy " << harbor.cluster_file().string()
            << " to the host where you import next, and finally to every host and client\n";
}

// Without this, a liar could have an old request executed again. The clients' last request numbers are unknown, but
// they grow more slowly than the clock's microseconds.
void retire_request_numbers(ReplicaId id, Harbor& harbor) {
  using std::chrono::microseconds, std::chrono::system_clock;
  ProtocolSettings& protocol = harbor.config.protocol;
  const microseconds before(std::max(kept_lowest_request(harbor.replica_dir(id)), protocol.lowest_request));
  const auto now = [] { return std::chrono::duration_cast<microseconds>(system_clock::now().time_since_epoch()); };
  const bool is_far_behind = before > now() + std::chrono::milliseconds(protocol.max_clock_skew_ms);
  if (is_far_behind) {
    std::cerr << "breakwater: this host's clock is behind the time of an earlier import; check the clocks, and never "
                 "restore from a cluster.toml with a lower lowest_request than the new one\n";
  } else {
    std::this_thread::sleep_for(before - now());
  }
  protocol.lowest_request = (is_far_behind ? before + std::chrono::hours(24) : now()).count();
}

// Throws UserError if other replicas were restored from this checkpoint with new keys, and this one would keep its key.
void expect_same_way(ReplicaId id, SequenceNumber checkpoint, const Harbor& harbor) {
  const auto begins_anew = [&](const ReplicaEntry& replica) {
    return replica.incarnation > Incarnation(0) && replica.readmitted == kBeforeAnyCheckpoint &&
           replica.effective == checkpoint;
  };
  if (begins_anew(harbor.config.replicas.at(id))) return;
  for (const auto& [other, replica] : harbor.config.replicas) {
    if (!begins_anew(replica)) continue;
    throw UserError("replica " + std::to_string(other.value) +
                    " was restored from this checkpoint, with a new key; add --whole-group here too");
  }
}

// Throws UserError if another replica runs on this machine, because it would continue the abandoned history.
void expect_all_stopped(const Harbor& harbor) {
  for (const auto& [id, replica] : harbor.config.replicas) {
    const ReplicaProcess process = process_of(harbor, replica);
    if (process != ReplicaProcess::runs && process != ReplicaProcess::suspended) continue;
    throw UserError("replica " + std::to_string(id.value) + " runs; to restore the whole group, stop all " +
                    "replicas first; to bring back one, use 'breakwater rejoin'");
  }
}

int import_checkpoint(const GlobalOptions& options, const FileArguments& a) {
  FileLock lock(open_harbor(options.harbor()).dir / kKeysLock);
  if (!lock.take()) {
    throw UserError("another command is changing the keys of this harbor; run this again when it has ended");
  }
  Harbor harbor = open_harbor(options.harbor());
  const ReplicaId id = stopped_replica(harbor, a.replica);
  const CheckpointFile file = believed(a.file, harbor);
  expect_whole_membership(file, harbor, harbor.config.roster());
  if (a.whole_group) expect_all_stopped(harbor);
  const Harbor before = harbor;
  const bool are_keys_newer = count_keys_from(file.sequence, harbor, a.whole_group);
  if (!a.whole_group) expect_same_way(id, file.sequence, harbor);
  const std::filesystem::path directory = harbor.replica_dir(id) / "store";
  auto disk = LmdbDisk::open(directory, OpenMode::read_write);
  if (!disk) throw UserError(disk.error().message);
  auto store = Store::open(**disk, store_identity(harbor.config, id));
  if (!store) throw UserError(store.error().message);
  if (!store->was_empty()) {
    const std::string aside = place_for_given_up_store(harbor.replica_dir(id), file.sequence).string();
    throw UserError(directory.string() + " holds a store already; to restore the whole group, put it aside: mv " +
                    directory.string() + " " + aside);
  }
  const bool is_renewed = harbor.config.kind().readmits && a.whole_group;
  if (is_renewed) {
    keep_former_config(before, id, file.sequence);
    retire_request_numbers(id, harbor);
    renew_key(id, file.sequence, harbor);
  }
  const bool has_new_key = replace_lost_key(id, harbor) || is_renewed;
  if (has_new_key || are_keys_newer) {
    if (const auto saved = save_cluster_config(harbor.cluster_file(), harbor.config); !saved) {
      if (has_new_key)
        std::filesystem::remove(harbor.replica_dir(id) / "key");  // nobody knows this key; a retry makes another
      throw UserError(saved.error().message);
    }
    static_cast<void>(give_to_owner_of(harbor.dir, harbor.cluster_file()));
    store = Store::open(**disk, store_identity(harbor.config, id));
    if (!store) throw UserError(store.error().message);
  }
  forget_store(directory);
  if (auto filled = fill_imported(*store, audit::history_in(file), audit::records_of(file)); !filled) {
    throw UserError(filled.error().message);
  }
  if (const int error = give_to_owner_of(harbor.dir, directory); error != 0) {
    throw UserError(directory.string() + " cannot be given to the owner of " + harbor.dir.string() + ": " +
                    std::strerror(error) + "; do it with chown -R before you start the replica");
  }
  if (harbor.config.kind().readmits && !a.whole_group) {
    std::cerr << "breakwater: replica " << id.value
              << " keeps its key. To restore the whole group, import with --whole-group on every host; otherwise old "
                 "signatures for the next slots may convict replicas that never lied\n";
  }
  tell(options, file, directory.string());
  return kDone;
}

int verify_checkpoint(const GlobalOptions& options, const FileArguments& a) {
  const auto config =
      load_cluster_config(a.roster.empty() ? options.harbor() / "cluster.toml" : std::filesystem::path(a.roster));
  if (!config) throw UserError(config.error().message);
  tell(options, believed(a.file, {options.harbor(), *config}), a.file);
  return kDone;
}

}  // namespace

void add_store_file_commands(Subcommand store, const GlobalOptions& options) {
  const auto a = std::make_shared<FileArguments>();
  const auto add = [&](const char* name, const char* what, int (*run)(const GlobalOptions&, const FileArguments&)) {
    Subcommand command = store.add_subcommand(name, what);
    command.add_option("FILE", a->file, "the checkpoint's file").required();
    command.runs([&options, a, run] { return run(options, *a); });
    return command;
  };
  add("export", "write the replica's certified checkpoint to a portable file", export_checkpoint)
      .add_option("--replica", a->replica, "the replica to export from")
      .required();
  Subcommand import = add("import", "load an exported checkpoint into a replica's empty store", import_checkpoint);
  import.add_option("--replica", a->replica, "the replica to import into").required();
  import.add_flag("--whole-group", a->whole_group,
                  "use when all replicas restore from this file; each gets a new key from this checkpoint on");
  add("verify", "check an exported checkpoint against the group's public keys", verify_checkpoint)
      .add_option("--roster", a->roster, "the group's cluster.toml (default: the harbor's)");
}

}  // namespace breakwater::cli
