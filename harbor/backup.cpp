#include "harbor/backup.hpp"

#include <unistd.h>

#include <cstring>
#include <utility>

#include "audit/store_report.hpp"
#include "crypto/authenticator.hpp"
#include "harbor/engine_tools.hpp"
#include "harbor/file_lock.hpp"
#include "harbor/offline_store.hpp"
#include "harbor/ownership.hpp"
#include "harbor/proof_file.hpp"
#include "harbor/store_files.hpp"
#include "node/engine_config.hpp"
#include "node/first_start.hpp"
#include "node/former_stores.hpp"
#include "node/store_guard.hpp"
#include "store/salvage.hpp"

namespace breakwater {

namespace {

using audit::CheckpointFile;

std::optional<std::string> refusal_of(const CheckpointFile& file, const ClusterConfig& config) {
  const Roster roster = config.roster();
  const Ed25519Checker checker(roster);
  return audit::refusal_of(file, config.cluster, config.engine, audit_group(config, roster, checker));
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
  if (const auto refusal = refusal_of(*file, harbor.config)) throw UserError(path + ": " + *refusal);
  return std::move(*file);
}

}  // namespace

CheckpointFile read_verified_checkpoint(const std::string& path, const Harbor& harbor) {
  return verified_checkpoint(path, read_checkpoint_bytes(path), harbor);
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
  if (auto written = write_new_file(path, audit::encode(*file), harbor.dir); !written) throw UserError(written.error());
  const auto end = audit::end_of(store->store());
  if (!end || end->known > file->sequence) {
    advice << "breakwater: the file may lack slots that this store holds after checkpoint " << file->sequence.value
           << "; a restore from the file loses them\n";
  }
  return *file;
}

CheckpointFile import_checkpoint(const std::filesystem::path& dir, std::uint32_t replica, const std::string& path,
                                 std::ostream& advice) {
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
  const Harbor harbor = open_harbor(dir);
  const ReplicaId id = stopped_replica(harbor, replica);
  CheckpointFile file = verified_checkpoint(path, std::exchange(bytes, {}), harbor);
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
  forget_store(directory);
  if (auto filled = fill_imported(*store, audit::history_in(file), audit::records_of(file)); !filled) {
    throw UserError(filled.error().message);
  }
  if (tools_of(harbor.config).signs) {
    advice << "breakwater: replica " << id.value
           << " keeps its key, so old signatures for the next slots may convict replicas that never lied\n";
  }
  return file;
}

}  // namespace breakwater
