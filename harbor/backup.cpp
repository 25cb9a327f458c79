#include "harbor/backup.hpp"

#include <unistd.h>

#include <cstring>
#include <fstream>
#include <sstream>
#include <thread>
#include <utility>

#include "audit/store_report.hpp"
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
#include "node/store_guard.hpp"
#include "replica/membership.hpp"
#include "store/salvage.hpp"

namespace breakwater {

namespace {

using audit::CheckpointFile;

std::optional<std::string> refusal_of(const CheckpointFile& file, const ClusterConfig& config) {
  const Roster roster = config.roster();
  const Ed25519Checker checker(roster);
  return audit::refusal_of(file, config.cluster, config.engine, audit_group(config, roster, checker));
}

std::vector<Readmission> readmissions_in(const CheckpointFile& file, const Harbor& harbor) {
  Membership members(harbor.config.roster().apart(), harbor.config.group_rules());
  for (const auto& [key, value] : file.leaves) {
    if (Membership::owns(key)) members.load_leaf(key, value);
  }
  return members.readmissions();
}

// Throws UserError if a restore would give a replica an incarnation that the file has passed.
void expect_known_keys(const CheckpointFile& file, const Harbor& harbor) {
  for (const Readmission& r : readmissions_in(file, harbor)) {
    const auto known = harbor.config.replicas.find(r.replica);
    if (known != harbor.config.replicas.end() && r.era.incarnation <= known->second.incarnation.next()) continue;
    throw UserError(harbor.cluster_file().string() + " lacks keys of replica " + std::to_string(r.replica.value) +
                    " that the checkpoint knows; if it is an old copy, take the latest one from another host");
  }
}

// Throws UserError if a readmission takes effect at a later checkpoint. A group restored from this file would never
// reach that checkpoint.
void expect_whole_membership(const CheckpointFile& file, const Harbor& harbor) {
  for (const Readmission& r : readmissions_in(file, harbor)) {
    if (r.era.effective <= file.sequence) continue;
    throw UserError("a group cannot be restored from checkpoint " + std::to_string(file.sequence.value) +
                    ": the new keys of replica " + std::to_string(r.replica.value) + " count from checkpoint " +
                    std::to_string(r.era.effective.value) + " on; export again after that one");
  }
}

// Throws UserError if a replica was restored from a later checkpoint. count_keys_from() would take away the keys that
// signed that checkpoint, and a group that still stands on it would stop at its next view change.
void expect_no_later_restore(SequenceNumber checkpoint, const Harbor& harbor) {
  for (const auto& [id, replica] : harbor.config.replicas) {
    if (replica.readmitted != kBeforeAnyCheckpoint || replica.effective <= checkpoint) continue;
    const std::string later = std::to_string(replica.effective.value);
    throw UserError(
        "the group was restored from checkpoint " + later +
        ", and all hosts must import the same file. If it works, use " +
        "'breakwater rejoin' here. Going further back loses all bookings after checkpoint " +
        std::to_string(checkpoint.value) +
        ": save the present cluster.toml, then see docs/operations.md, 'If you imported the wrong checkpoint'");
  }
}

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

bool is_known_key(const SecretKeys& keys, const ReplicaEntry& replica) {
  return SigningKey::from_seed(keys.seed).public_key() == replica.key;
}

// A replica may lose its key with its disk. Raft has no readmission, so a restore gives the replica a new key. In Raft
// a key only protects connections and signs nothing. Returns whether cluster.toml must be rewritten.
bool replace_lost_key(ReplicaId id, Harbor& harbor, std::ostream& advice) {
  const std::filesystem::path file = harbor.replica_dir(id) / "key";
  if (harbor.config.kind().readmits) return false;
  if (std::filesystem::exists(file)) {
    const auto keys = load_secret_keys(file);
    if (!keys) throw UserError(keys.error().message);
    if (is_known_key(*keys, harbor.config.replicas.at(id))) return false;
    // An import may have been killed between writing the key and cluster.toml.
    throw UserError(file.string() + " is not the key that cluster.toml names; take the latest cluster.toml, or " +
                    "remove this key to get a new one. Then import again");
  }
  const NewKeys keys = new_keys();
  std::filesystem::create_directories(harbor.replica_dir(id));
  if (const auto written = write_secret_keys(file, keys.secret); !written) throw UserError(written.error().message);
  ReplicaEntry& replica = harbor.config.replicas.at(id);
  replica.key = keys.key;
  replica.curve_key = keys.curve_key;
  advice << "breakwater: replica " << id.value
         << " had lost its key and has a new one; before any replica starts, copy " << harbor.cluster_file().string()
         << " to every host and client\n";
  return true;
}

// A restored group decides the slots after the checkpoint again. Old signatures for those slots must not count, or one
// replica with its old store could lead the others back. So each replica gets a new key, and only that key counts for
// those slots.
void renew_key(ReplicaId id, SequenceNumber checkpoint, Harbor& harbor, std::ostream& advice) {
  ReplicaEntry& replica = harbor.config.replicas.at(id);
  const std::filesystem::path key = harbor.replica_dir(id) / "key";
  const std::filesystem::path kept = key.string() + "." + std::to_string(replica.incarnation.value);
  // After a restore that was given up, either file may hold a key that cluster.toml does not know.
  const auto present = load_secret_keys(key);
  const bool is_known = present && is_known_key(*present, replica);
  if (std::filesystem::exists(key) && (is_known || !std::filesystem::exists(kept))) std::filesystem::rename(key, kept);
  std::filesystem::remove(key);  // rename() does nothing if both names are links to one file
  const NewKeys keys = new_keys();
  if (const auto written = write_secret_keys(key, keys.secret); !written) throw UserError(written.error().message);
  // The new store needs no earlier key, and no earlier store may be put back.
  const std::filesystem::path mark = harbor.replica_dir(id) / "began-empty";
  std::ostringstream marks;  // the earlier ones count again if this restore is called off
  marks << replica.incarnation.next().value << "\n" << std::ifstream(mark).rdbuf();
  std::filesystem::remove(mark);
  // An unfinished readmission ends here. The checkpoint may know its key already.
  for (const char* name : {"rejoin", "key.next"}) std::filesystem::remove(harbor.replica_dir(id) / name);
  if (const auto written = write_new_file(mark, to_bytes(marks.str()), harbor.dir); !written)
    throw UserError(written.error());
  replica.succeed({replica.incarnation.next(), kBeforeAnyCheckpoint, checkpoint}, keys.key, keys.curve_key);
  advice << "breakwater: replica " << id.value << " has a new key; copy " << harbor.cluster_file().string()
         << " to the host where you import next, and finally to every host and client\n";
}

// Without this, a liar could have an old request executed again. The clients' last request numbers are unknown, but
// they grow more slowly than the clock's microseconds.
void retire_request_numbers(ReplicaId id, Harbor& harbor, std::ostream& advice) {
  using std::chrono::microseconds, std::chrono::system_clock;
  ProtocolSettings& protocol = harbor.config.protocol;
  const microseconds before(std::max(kept_lowest_request(harbor.replica_dir(id)), protocol.lowest_request));
  const auto now = [] { return std::chrono::duration_cast<microseconds>(system_clock::now().time_since_epoch()); };
  const bool is_far_behind = before > now() + std::chrono::milliseconds(protocol.max_clock_skew_ms);
  if (is_far_behind) {
    advice << "breakwater: this host's clock is behind the time of an earlier import; check the clocks, and never "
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
    if (process == ReplicaProcess::gone || process == ReplicaProcess::elsewhere) continue;
    throw UserError("replica " + std::to_string(id.value) + " runs; to restore the whole group, stop all " +
                    "replicas first; to bring back one, use 'breakwater rejoin'");
  }
}

void expect_secure(const ClusterConfig& config) {
  if (const std::string warning = config.bench.warning(); !warning.empty()) throw UserError("this group is " + warning);
}

Bytes read_checkpoint_bytes(const std::string& path) {
  auto bytes = read_proof_file(path, audit::kMaxCheckpointBytes);
  if (!bytes) throw UserError(path + ": " + bytes.error());
  return std::move(*bytes);
}

// Throws UserError if this group cannot trust the file.
CheckpointFile verified_checkpoint(const std::string& path, ByteView bytes, const Harbor& harbor) {
  expect_secure(harbor.config);
  auto file = audit::decode_checkpoint_file(bytes);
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

}  // namespace

CheckpointFile read_verified_checkpoint(const std::string& path, const Harbor& harbor) {
  CheckpointFile file = verified_checkpoint(path, read_checkpoint_bytes(path), harbor);
  expect_whole_membership(file, harbor);
  return file;
}

CheckpointFile export_checkpoint(const Harbor& harbor, std::uint32_t replica, const std::string& path,
                                 std::ostream& advice) {
  expect_secure(harbor.config);
  const ReplicaId id = stopped_replica(harbor, replica);
  if (auto possible = can_write_new_file(path); !possible) throw UserError(possible.error());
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
  expect_whole_membership(*file, harbor);
  if (auto written = write_new_file(path, audit::encode(*file), harbor.dir); !written) throw UserError(written.error());
  const auto end = audit::end_of(store->store());
  if (!end || end->known > file->sequence) {
    advice << "breakwater: the file may lack slots that this store holds after checkpoint " << file->sequence.value
           << "; a restore from the file loses them\n";
  }
  return *file;
}

CheckpointFile import_checkpoint(const std::filesystem::path& dir, std::uint32_t replica, const std::string& path,
                                 bool whole_group, std::ostream& advice) {
  Bytes bytes = read_checkpoint_bytes(path);  // perhaps only root may read it
  const bool was_root = ::geteuid() == 0;
  if (const int error = become_owner_of(dir); error != 0) {
    throw UserError("cannot act as the owner of " + dir.string() + ": " + std::strerror(error) +
                    "; run this as that user, as with 'runuser -u'");
  }
  if (was_root && ::geteuid() != 0)
    advice << "breakwater: acting as the owner of " << dir.string() << ", not as root\n";
  FileLock lock(open_harbor(dir).dir / kKeysLock);
  if (!lock.take()) {
    throw UserError("another command is changing the keys of this harbor; run this again when it has ended");
  }
  Harbor harbor = open_harbor(dir);
  const ReplicaId id = stopped_replica(harbor, replica);
  CheckpointFile file = verified_checkpoint(path, std::exchange(bytes, {}), harbor);
  expect_known_keys(file, harbor);
  expect_whole_membership(file, harbor);
  expect_no_later_restore(file.sequence, harbor);
  if (whole_group) expect_all_stopped(harbor);
  const Harbor before = harbor;
  const bool are_keys_newer = count_keys_from(file.sequence, harbor, whole_group);
  if (!whole_group) expect_same_way(id, file.sequence, harbor);
  const std::filesystem::path directory = harbor.replica_dir(id) / "store";
  const std::string put_aside = "; to restore the whole group, put it aside: mv " + directory.string() + " " +
                                place_for_given_up_store(harbor.replica_dir(id), file.sequence).string();
  // The old store was put aside. An empty directory or a link may be a disk that is not mounted, so their mark stays.
  if (!std::filesystem::exists(std::filesystem::symlink_status(directory))) end_doubt(directory);
  const auto opened = open_checked(directory, put_aside, [] { return false; });
  if (!opened) throw UserError(opened.error().message);
  auto store = Store::open(*opened->disk, store_identity(harbor.config, id));
  if (!store) throw UserError(store.error().message);
  if (!store->was_empty()) throw UserError(directory.string() + " holds a store already" + put_aside);
  const bool is_renewed = harbor.config.kind().readmits && whole_group;
  if (is_renewed) {
    const std::filesystem::path former = keep_former_config(before, id, file.sequence);
    advice << "breakwater: if this host is the first to import, " << former.string()
           << " is the group's former cluster.toml\n";
    retire_request_numbers(id, harbor, advice);
    renew_key(id, file.sequence, harbor, advice);
  }
  const bool has_new_key = replace_lost_key(id, harbor, advice) || is_renewed;
  if (has_new_key || are_keys_newer) {
    if (const auto saved = save_cluster_config(harbor.cluster_file(), harbor.config); !saved) {
      if (has_new_key)
        std::filesystem::remove(harbor.replica_dir(id) / "key");  // nobody knows this key; a retry makes another
      throw UserError(saved.error().message);
    }
    store = Store::open(*opened->disk, store_identity(harbor.config, id));
    if (!store) throw UserError(store.error().message);
  }
  forget_store(directory);
  if (auto filled = fill_imported(*store, audit::history_in(file), audit::records_of(file)); !filled) {
    throw UserError(filled.error().message);
  }
  if (harbor.config.kind().readmits && !whole_group) {
    advice << "breakwater: replica " << id.value
           << " keeps its key. To restore the whole group, import with --whole-group on every host; otherwise old "
              "signatures for the next slots may convict replicas that never lied\n";
  }
  return file;
}

}  // namespace breakwater
