#include "gateway/feed/learner_files.hpp"

#include <fmt/format.h>

#include <fstream>
#include <iostream>

#include "admin/health/local_findings.hpp"
#include "admin/stores/local_stores.hpp"
#include "core/text/printable.hpp"
#include "node/host/shared_settings.hpp"
#include "replica/repair/store_guard.hpp"
#include "sdk/config/shell_path.hpp"
#include "store/damage/losses.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/durable_tree.hpp"
#include "store/files/file_modes.hpp"
#include "store/files/system_errors.hpp"
#include "store/repair.hpp"

namespace breakwater::feed {

namespace {
// Makes an EventIds::first_index from the first four bytes of `seed`.
std::uint64_t first_index_from(ByteView seed) { return (std::uint64_t{Reader(seed).u32()} + 1) * EventId::kIndexes; }

// Releases before 4.0 left their copies to the umask. A copy that no process uses any more holds bookings too, so this
// takes the directories of all learners.
void make_copies_private(const std::filesystem::path& followers) {
  std::error_code none;
  for (const std::filesystem::directory_entry& copy : std::filesystem::directory_iterator(followers, none)) {
    if (!std::filesystem::exists(copy.path() / "lock", none) || make_tree_private(copy)) continue;
    std::cerr << fmt::format("breakwater: other users may read the bookings in {}; as its owner, run: chmod 700 {}\n",
                             printable(copy.path().string()), shell_path(copy.path()));
  }
}

// A copy can do without the slots before its checkpoint. Returns false if it lacks more, and must be made again.
bool forget_lost_slots(Store& store) {
  const auto losses = losses_of(store);
  if (losses && !losses->any()) return true;
  if (!losses || losses->lacks_leaves || losses->lacks_root ||
      losses->slots.last() >= checkpoint_of(store).value_or(SequenceNumber()))
    return false;
  for (;;) {
    const auto erasures = erasures_up_to(store, losses->slots.last());
    if (!erasures || !store.commit(erasures->empty() ? std::vector{losses_record({})} : *erasures)) return false;
    if (erasures->empty()) return true;
  }
}
}  // namespace

LearnerFiles::LearnerFiles(const ClusterDir& cluster, const std::string& purpose, std::filesystem::path preferred_dir,
                           const StoreIdentity& identity)
    : dir_(std::move(preferred_dir)) {
  if (!dir_.empty()) lock_.emplace(dir_ / "lock");
  lock_dir(cluster.dir / "followers", purpose);
  make_copies_private(dir_.parent_path());

  const ByteView group = cluster.config.cluster.view();
  ids_.first_slot = cluster.config.first_state.slot.value;
  if (ids_.first_slot > 0) ids_.first_index = first_index_from(group);
  ids_file_ = dir_ / fmt::format("discarded-{}", to_hex(group.first(8)));
  std::ifstream(ids_file_) >> ids_.discarded_to >> ids_.first_rebuilt_index;

  check_journal();
  open_store(identity);
}

// It takes a new connection, because the cache of an old one may hide the damage.
void LearnerFiles::check_journal() {
  try {
    journal_ = Journal(journal_file());
    journal_->check();
  } catch (const UserError& error) {  // the file is damaged; if the disk is at fault, the second attempt throws
    if (error.is_transient) throw;
    renew_journal();
  }
  must_check_journal_ = false;
}

void LearnerFiles::lock_dir(const std::filesystem::path& followers, const std::string& purpose) {
  for (std::uint32_t number = 1; !lock_ || !lock_->take(); ++number) {
    dir_ = followers / fmt::format("{}-{}", purpose, number);
    std::error_code refused;
    create_directories_durably(dir_, refused);
    if (refused) {
      throw UserError(fmt::format("{} cannot be made: {}; {}", dir_.string(), refused.message(),
                                  refused.value() == EROFS
                                      ? "mount a writable volume at followers/ in the cluster directory"
                                      : fix_for_errno(refused.value())))
          .passing_if(is_transient_errno(refused.value()));
    }
    lock_.emplace(dir_ / "lock");
  }
}

void LearnerFiles::open_store(const StoreIdentity& identity) {
  auto opened = open_trusted(store_dir(), identity);
  if (opened) {
    if (!forget_lost_slots(opened->store)) return;
    is_store_unused_ = opened->store.is_empty();
    if (is_store_unused_) return;  // the journal may be of another group, so both are reset
    disk_ = std::move(opened->disk);
    store_.emplace(opened->store);
    return;
  }
  if (opened.error().is_transient) throw UserError(opened.error().message).passing_if(true);

  // Throw if only the settings differ: a mistake in cluster.toml must not make the learner discard a sound store.
  const std::optional<StoreIdentity> kept = identity_in(store_dir());
  if (!kept) return;
  is_of_other_group_ = kept->cluster != identity.cluster;
  if (!is_of_other_group_ && !kept->settings.empty() && kept->settings != identity.settings)
    throw UserError(opened.error().message);
}

bool LearnerFiles::is_disk_full() const {
  std::error_code unknown;
  return std::filesystem::space(dir_, unknown).available < 2 * kMaxBatchBytes;
}

bool LearnerFiles::reopen(const StoreIdentity& identity) {
  must_reopen_ |= store_ && std::filesystem::exists(write_failure_marker(store_dir()));
  if (must_reopen_) reopen_failed_store(identity);

  // Somebody may have deleted the files, and the lock with them.
  if (!store_ || !store_->check_in_place() || journal_->is_gone()) {
    store_.reset();
    create_directories_durably(dir_);
    if (!lock_.emplace(dir_ / "lock").take()) throw UserError(dir_.string() + " is in use by another process");
    make_tree_private(dir_);
    if (journal_->is_gone()) renew_journal();
  }
  if (must_check_journal_) check_journal();
  if (!store_ || must_discard_) return false;

  // The store cannot produce the events before its checkpoint again, so the journal must have them.
  const auto checkpoint = checkpoint_of(*store_);
  return checkpoint && checkpoint->value <= journal_->span().last;
}

// Opening a store repairs what a failed write has left. This process has checked the file before, and cannot fork now.
void LearnerFiles::reopen_failed_store(const StoreIdentity& identity) {
  store_.reset();
  disk_.reset();
  auto opened = WalDisk::open(store_dir(), OpenMode::read_write);
  if (!opened && opened.error().is_transient) throw UserError(opened.error().message);

  if (opened) {
    disk_ = std::move(*opened);
    or_throw(disk_->start_log());
    const auto store = Store::open(*disk_, identity);
    if (store && !store->is_empty()) store_.emplace(*store);
  }
  must_reopen_ = false;
}

void LearnerFiles::renew_journal() {
  for (const char* end : {"", "-wal", "-shm"}) std::filesystem::remove(journal_file().string() + end);
  journal_ = Journal(journal_file());
}

void LearnerFiles::reset(const StoreIdentity& identity) {
  if (must_discard_) save_ids();  // the first attempt may have failed
  store_.reset();
  disk_.reset();
  move_copy_aside();

  is_store_unused_ = true;
  std::filesystem::remove_all(store_dir());
  journal_->clear({});
  clear_write_failure(store_dir());

  // A new file needs no check, so this does not fork.
  disk_ = or_throw(WalDisk::open(store_dir(), OpenMode::read_write));
  or_throw(disk_->start_log());
  store_.emplace(or_throw(Store::open(*disk_, identity)));
  must_discard_ = false;
}

void LearnerFiles::move_copy_aside() {
  const std::filesystem::path store = store_dir(), aside = path_for_former_store(dir_);
  const bool has_store = !is_store_unused_ && std::filesystem::exists(store / kDataFile);
  const bool has_events = !must_discard_ && journal_->span().last > 0;  // discarded events have a file already
  if (!has_store && !has_events) return;

  if (has_events) {
    create_directories_durably(store);
    std::filesystem::remove(store / "events.sqlite");  // of an attempt that failed
    journal_->copy_to(store / "events.sqlite");
  }
  if (const auto moved = rename_durably(store, aside); !moved)
    throw UserError(fmt::format("{} cannot be moved aside; {}", store.string(), fix_for_errno(moved.error())));

  std::string_view cause = must_discard_ ? "contradicts most replicas" : "is damaged or incomplete";
  if (is_of_other_group_) cause = "belongs to another group";
  std::cerr << fmt::format(
      "breakwater: the old copy of the bookings {}, and was moved to {}; 'breakwater store export --from' reads it{}\n",
      cause, printable(aside.string()), is_of_other_group_ ? " if --dir names that group" : "");
  is_of_other_group_ = false;
}

void LearnerFiles::discard_history(std::uint64_t last) {
  ids_.discarded_to = std::max(ids_.discarded_to, last);
  ids_.first_rebuilt_index = first_index_from(random_bytes(4));
  must_discard_ = true;
}

// Keeps a copy of the events, because if the group has lost slots, they may be the only record of what callers saw.
void LearnerFiles::save_discarded_history() {
  save_ids();
  try {
    const std::filesystem::path copy = unused_name_for_discarded_events(dir_);
    journal_->copy_to(copy);
    std::cerr << fmt::format("breakwater: the discarded events are in {}\n", printable(copy.string()));
  } catch (const DatabaseError& error) {
    std::cerr << fmt::format("breakwater: the discarded events are not kept: {}\n", printable(error.cause));
  }
}

void LearnerFiles::save_ids() const {
  const std::string line = fmt::format("{} {}\n", ids_.discarded_to, ids_.first_rebuilt_index);
  if (const auto saved = write_durably(ids_file_, as_bytes(line), {.replaces = true}); !saved)
    throw UserError(fmt::format("{} cannot be written; {}", ids_file_.string(), fix_for_errno(saved.error())));
}

}  // namespace breakwater::feed
