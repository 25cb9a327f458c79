// Exports a store to a portable file (`store export`), and saves what it can from a damaged one.
#include "admin/backup/export_store.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <thread>

#include "admin/backup/backup.hpp"
#include "admin/backup/freshness.hpp"
#include "admin/process/process.hpp"
#include "admin/stores/local_stores.hpp"
#include "admin/stores/proof_file.hpp"
#include "admin/stores/store_files.hpp"
#include "audit/export/longest_history.hpp"
#include "audit/store_report.hpp"
#include "node/host/shared_settings.hpp"
#include "node/monitoring/injected_faults.hpp"
#include "node/old_copy.hpp"
#include "node/os/clocks.hpp"
#include "node/os/replica_lock.hpp"
#include "replica/repair/store_guard.hpp"
#include "sdk/config/key_files.hpp"
#include "store/damage/losses.hpp"
#include "store/files/input_file.hpp"
#include "store/lmdb/intact_records.hpp"
#include "store/memory_disk.hpp"

namespace breakwater {

namespace {

using audit::ExportFile;
using audit::Uncertified;

constexpr std::chrono::milliseconds kExportPause(2);

struct ExportedStore {
  ReplicaId owner;
  std::filesystem::path directory;
  bool is_in_place = false;  // it is a replica's current store in the cluster directory
  bool runs = false;
  std::optional<std::string> damage = {};
  std::vector<std::filesystem::path> unreadable = {};  // see WrittenExport
};

ExportedStore furthest_follower(const ClusterDir& cluster) {
  std::map<std::pair<std::optional<SequenceNumber>, bool>, std::filesystem::path> ranked;
  std::vector<std::filesystem::path> unreadable;
  for (const auto& dir : follower_dirs(cluster)) {
    const std::optional<SequenceNumber> last = last_slot_in(cluster, follower_id(), dir / "store");
    const bool is_unreadable = !last && is_unreadable_copy(cluster, follower_id(), dir / "store");
    if (is_unreadable) unreadable.push_back(dir / "store");
    ranked[{last, is_unreadable}] = dir / "store";
  }
  if (ranked.empty())
    throw UserError(
        fmt::format("{} has no copy of a gateway or a feed; name a replica with --id", cluster.dir.string()));

  const std::filesystem::path& chosen = ranked.rbegin()->second;
  std::erase(unreadable, chosen);
  return {.owner = follower_id(), .directory = chosen, .unreadable = std::move(unreadable)};
}

ExportedStore locate_source(const ClusterDir& cluster, const ExportSource& source) {
  const auto in_place = [&](ReplicaId id) { return ExportedStore{id, cluster.replica_dir(id) / "store", true}; };
  if (!source.directory)
    return source.replica ? in_place(known_replica(cluster, *source.replica)) : furthest_follower(cluster);

  std::filesystem::path given = *source.directory;
  if (std::filesystem::exists(given / "store")) given /= "store";
  for (const ReplicaId id : cluster.data_dir_ids()) {
    std::error_code is_missing;
    if (source.replica.value_or(id.value) == id.value &&
        std::filesystem::equivalent(given, in_place(id).directory, is_missing))
      return in_place(id);
  }
  return {ReplicaId(source.replica.value_or(follower_id().value)), given};
}

// Returns the replica that owns the store: the one that the operator named, or else the one in the store's identity.
ReplicaId owner_by_identity(const ClusterDir& cluster, const ExportedStore& store, const StoreIdentity& found) {
  if (found.cluster == cluster.config.cluster) return store.owner == follower_id() ? found.replica : store.owner;
  throw UserError(
      fmt::format("{} belongs to cluster {}, but this is cluster {}; --dir must name a directory with the cluster.toml "
                  "of the store's group",
                  store.directory.string(), to_hex(found.cluster.view().first(8)), cluster.id().substr(0, 16)));
}

ExportedStore examine_source(const ClusterDir& cluster, const ExportSource& source) {
  ExportedStore store = locate_source(cluster, source);
  if (const auto found = store.is_in_place ? std::nullopt : identity_in(store.directory))
    store.owner = owner_by_identity(cluster, store, *found);
  store.runs = store.is_in_place ? is_running(cluster, store.owner) : is_locked(store.directory);
  if (store.runs) return store;
  if (const Inspection found = or_throw(inspect_store(store.directory)); !std::holds_alternative<Sound>(found.verdict))
    store.damage = found.check.problems().front();
  return store;
}

audit::Origin stored_origin(const ClusterDir& cluster, const Store& store) {
  Chain chain = cluster.config.chain();
  audit::follow_reconfigurations_in(store, chain);
  audit::Origin origin = audit::origin_of(store, {chain, cluster.config.clients});
  origin.group_slot = chain.latest().base;
  if (origin.settings.empty()) origin.settings = store_identity(cluster.config, store.identity().replica).settings;
  return origin;
}

// Makes an export and verifies it as an import would. Returns the reason if either step fails.
std::expected<ExportFile, std::string> try_export(Store& store, const Chain& chain, Uncertified uncertified) {
  auto file = audit::make_export(store, chain, uncertified);
  if (!file) return std::unexpected(file.error().message);
  if (file->sequence < chain.first_state().slot)
    return std::unexpected(store.where() + " has not fetched the group's state yet; export another store");
  if (const auto refusal = audit::refusal_of(*file, chain, uncertified))
    return std::unexpected(fmt::format("{} is not valid: {}; export another store", store.where(), *refusal));
  return std::move(*file);
}

ExportFile export_sound(const ClusterDir& cluster, const ExportedStore& source, SequenceNumber group_slot,
                        std::chrono::milliseconds timeout) {
  const auto opened = StoreFile::open(cluster, source.owner, source.directory);
  if (opened == nullptr)
    throw UserError(source.directory.string() + " holds no store; run this on its host, or export another one");
  Store& store = opened->store();
  if (or_throw(losses_of(store)).any())  // export_any() then treats it like the store of a stopped replica
    throw UserError(source.directory.string() +
                    " is damaged: its replica has not finished a repair; export another store");
  const Chain chain = cluster.config.chain();
  const auto began = std::chrono::steady_clock::now();
  const auto has_time = [&](auto limit) { return source.runs && std::chrono::steady_clock::now() < began + limit; };

  // Give the store time to archive the slots that the group has decided.
  const audit::AuditedGroup group(chain, {});
  while (has_time(timeout / 4) && audit::end_of(store, group).value_or(audit::StoreEnd{}).decided < group_slot)
    std::this_thread::sleep_for(10 * kExportPause);

  // A running member's checkpoint usually gets its certificate at once, but never if the group has lost its quorum.
  const audit::Origin origin = stored_origin(cluster, store);
  for (;; std::this_thread::sleep_for(kExportPause)) {
    const bool is_last_attempt = !has_time(timeout), awaits_certificate = origin.votes_in && has_time(timeout / 2);
    auto file = try_export(store, chain, awaits_certificate ? Uncertified::refuse : Uncertified::accept);
    if (!file && is_last_attempt) throw UserError(file.error());
    if (!file) continue;
    file->origin = origin;
    audit::add_earlier_slots(store, chain, kSystemClocks.wall_time(), *file);
    return std::move(*file);
  }
}

// For a store that lost a transaction: copies only self-contained records (decided slots, evidence, certified votes).
void copy_intact_records(const std::filesystem::path& directory, LmdbTree tree, const Chain& chain, MemoryDisk& to) {
  or_throw(to.commit(intact_records(directory / kDataFile, tree)));
  if (tree == LmdbTree::older) {  // the slots of LMDB's last transaction are in neither that tree nor the log
    std::vector<Record> slots = intact_records(directory / kDataFile, LmdbTree::newest);
    std::erase_if(slots, [](const Record& record) { return record.table != Table::archive; });
    or_throw(to.commit(slots));
  }

  const std::optional<Bytes> manifest = or_throw(to.get(Table::meta, as_bytes(kWalManifestKey)));
  if (!manifest) return;

  const auto [prefix, all] = Wal::read_remains(directory, *manifest);
  const bool are_votes_certified = std::ranges::all_of(
      chain.entries(), [](const ChainEntry& entry) { return entry.configuration.descriptor().signs; });
  for (const RecordPtr& record : prefix) or_throw(to.commit({record.get(), 1}));
  for (const RecordPtr& record : all) {
    const auto& [table, key, value] = *record;
    const bool stands_alone =
        table == Table::archive || table == Table::evidence || (table == Table::journal && are_votes_certified);
    if (stands_alone && value && unseal_value(table, key, *value)) or_throw(to.commit({record.get(), 1}));
  }
}

ExportFile export_damaged(const ClusterDir& cluster, const ExportedStore& source) {
  StoreIdentity identity = store_identity(cluster.config, source.owner);
  const Chain chain = cluster.config.chain();
  const auto extent = [](const ExportFile& file) {
    return std::pair(file.last_decided(), file.undecided.size() + file.after_gap.size());
  };
  ExportFile best{};
  for (const LmdbTree tree : {LmdbTree::newest, LmdbTree::older}) {
    MemoryDisk disk;
    or_throw(or_throw(Store::open(disk, identity)).claim());  // the store's own identity and head replace these
    copy_intact_records(source.directory, tree, chain, disk);
    if (const auto any = Store::open_any(disk)) identity.replica = owner_by_identity(cluster, source, any->identity());
    auto store = Store::open(disk, identity);
    if (!store) throw UserError(source.directory.string() + store.error().message.substr(disk.where().size()));

    std::optional<ExportFile> file = audit::make_incomplete_export(*store, chain);
    if (!file || extent(*file) <= extent(best)) continue;
    best = std::move(*file);
    best.origin = stored_origin(cluster, *store);
  }
  if (extent(best) > extent(ExportFile{})) return best;
  throw UserError(fmt::format("{} is damaged: {}; no state or slot in it verifies, so export another store",
                              source.directory.string(), *source.damage));
}

// A store that is being written cannot be checked first. If it gives no sound export, this saves what verifies in it.
ExportFile export_any(const ClusterDir& cluster, ExportedStore& source, SequenceNumber group_slot,
                      std::chrono::milliseconds timeout) {
  if (source.damage) return export_damaged(cluster, source);
  try {
    if (source.runs) or_throw(try_reading(source.directory));
    return export_sound(cluster, source, group_slot, timeout);
  } catch (const UserError& failure) {
    if (!source.runs) throw;
    source.damage = failure.what();
    try {
      return export_damaged(cluster, source);
    } catch (const UserError&) {
      throw UserError(*source.damage);
    }
  }
}

// Runs in the child process: executes the slots and writes the state root to `to`. No exception may leave it.
[[noreturn]] void report_last_root(ExportFile file, const ClusterDir& cluster, const Program& program, int to) noexcept
    try {
  const auto group = audit_group(audit::chain_with(file, cluster.config.chain()), cluster.config.clients, program);
  const SequenceNumber last = file.last_decided();
  std::map<std::string, ExportFile> alone;
  alone[""] = std::move(file);
  const auto history = audit::longest_history(alone, group, last);
  ::_exit(history && history->last == last && ::write(to, history->root.bytes.data(), Digest::kSize) > 0 ? 0 : 1);
} catch (...) {
  ::_exit(1);
}

// Returns the state root after the file's last slot. A child process executes the slots, so that a command that crashes
// or hangs the service cannot stop the export. Only the child's copy of `file` changes.
std::optional<Digest> last_root_of(ExportFile& file, const ClusterDir& cluster, const Program& program) {
  constexpr unsigned kTimeoutSeconds = 120;
  if (file.decided.empty()) return file.root;
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return std::nullopt;
  FileDescriptor from(ends[0]), to(ends[1]);

  const pid_t child = ::fork();
  if (child < 0) return std::nullopt;
  if (child == 0) {
    ::alarm(kTimeoutSeconds);
    report_last_root(std::move(file), cluster, program, to.get());
  }

  to.close();
  ::waitpid(child, nullptr, 0);
  Digest root;
  return ::read(from.get(), root.bytes.data(), Digest::kSize) == Digest::kSize ? std::optional(root) : std::nullopt;
}

// Signs the export with its replica's key. If this machine has no such key of a current member, it stays unsigned.
void sign_as_member(ExportFile& file, const ClusterDir& cluster) {
  const Configuration latest = audit::chain_with(file, cluster.config.chain()).latest().configuration;
  const Member* const member = latest.member(file.replica);
  if (member == nullptr) return;
  const std::filesystem::path data_dir = cluster.replica_dir(file.replica);
  file.origin.is_marked_as_liar = cluster.config.fault_injection && is_marked_as_byzantine(data_dir, latest.number);

  const KeyFiles files(data_dir);
  std::vector<SecretKeys> held = files.spares();  // after a crash, the new keys may not be current yet
  if (const std::optional<SecretKeys> current = files.current()) held.push_back(*current);
  for (const SecretKeys& keys : held) {
    if (keys.public_keys() == member->keys()) audit::sign_export(file, keys);
  }
}

// A stopped group says nothing, but the other members' stores on this machine show how far it got.
SequenceNumber last_slot_of_others(const ClusterDir& cluster, ReplicaId owner) {
  SequenceNumber last;
  for (const auto& [id, member] : cluster.config.replicas) {
    if (id != owner) last = std::max(last, last_slot_in(cluster, id, cluster.replica_dir(id) / "store").value_or(last));
  }
  return last;
}

}  // namespace

WrittenExport export_store(const ClusterDir& cluster, const ExportSource& source, const std::string& path,
                           const Program& program, std::chrono::milliseconds timeout) {
  expect_secure(cluster.config);
  or_throw(can_write_new_file(path));
  ExportedStore store = examine_source(cluster, source);
  Freshness freshness = ask_freshness(cluster, store.owner, store.runs);
  if (!freshness.is_live)
    freshness.group_slot = std::max(freshness.group_slot, last_slot_of_others(cluster, store.owner));
  ExportFile file = export_any(cluster, store, freshness.group_slot, timeout);

  audit::Origin& origin = file.origin;
  origin.made_at = kSystemClocks.wall_time();
  origin.group_slot = std::max(origin.group_slot, freshness.group_slot);
  origin.was_live = freshness.is_live || is_locked(store.directory);
  origin.was_cut_off = freshness.is_cut_off;
  origin.is_old_copy = store.is_in_place ? is_marked_as_old_copy(store.directory) : file.replica != follower_id();
  origin.is_incomplete = store.damage.has_value();
  origin.last_root = last_root_of(file, cluster, program);
  if (store.is_in_place) sign_as_member(file, cluster);

  const Bytes encoded = audit::encode(file);
  if (encoded.size() > audit::kMaxExportBytes) {  // no command would read it
    throw UserError(
        fmt::format("the export would have more than {}, the limit; keep a 'store copy' instead, and close voyages "
                    "that have sailed",
                    limit_in_words(audit::kMaxExportBytes)));
  }
  or_throw(write_new_file(path, encoded, cluster.dir));
  return {std::move(file), store.directory, store.unreadable};
}

}  // namespace breakwater
