// The files of an embedded learner: its store, its journal of events, and a note of the slots that it has discarded.
#pragma once

#include "admin/files.hpp"
#include "gateway/feed/journal.hpp"
#include "sdk/config/cluster_dir.hpp"
#include "store/store.hpp"
#include "store/wal/wal_disk.hpp"

namespace breakwater::feed {

// The members have all that these files hold, so this class replaces damaged or missing ones. But it moves an old copy
// aside: after a disaster, that may be the only record of some bookings. Every function may throw UserError. For the
// learner's thread, except that any thread may call journal_file().
class LearnerFiles {
 public:
  // Locks `preferred_dir` if that is given and free, or else followers/PURPOSE-N, with the first N that is free. It
  // forks, to check the store in a child process.
  LearnerFiles(const ClusterDir& cluster, const std::string& purpose, std::filesystem::path preferred_dir,
               const StoreIdentity& identity);

  const std::filesystem::path& dir() const { return dir_; }
  std::filesystem::path journal_file() const { return dir_ / "events.sqlite"; }
  Journal& journal() { return *journal_; }
  const EventIds& ids() const { return ids_; }
  bool is_disk_full() const;

  // Reopens the files that have failed or were deleted. If it returns false, the caller must reset().
  bool reopen(const StoreIdentity& identity);
  // Begins with an empty store and an empty journal.
  void reset(const StoreIdentity& identity);
  Store& store() { return *store_; }  // valid after reopen() has returned true, or after reset()

  void note_slot_stored() { is_store_unused_ = false; }
  void note_store_damaged() { store_.reset(); }
  void note_journal_suspect() { must_check_journal_ = true; }
  void note_write_failed() { must_reopen_ = true; }
  // Changes ids() for the slots up to `last`, and makes reopen() return false. It writes nothing, so it cannot fail.
  void discard_history(std::uint64_t last);
  // Saves the changed ids(), and a copy of the discarded events.
  void save_discarded_history();

 private:
  std::filesystem::path store_dir() const { return dir_ / "store"; }
  void lock_dir(const std::filesystem::path& followers, const std::string& purpose);
  void open_store(const StoreIdentity& identity);
  void reopen_failed_store(const StoreIdentity& identity);
  void check_journal();
  void renew_journal();
  void save_ids() const;
  void move_copy_aside();

  std::filesystem::path dir_, ids_file_;  // neither changes after the constructor
  std::optional<FileLock> lock_;
  EventIds ids_;
  std::optional<Journal> journal_;
  std::unique_ptr<WalDisk> disk_;
  std::optional<Store> store_;  // nothing if it cannot be trusted
  bool must_discard_ = false;   // the files still hold slots that discard_history() gave up
  bool must_check_journal_ = false;
  bool must_reopen_ = false;        // a write to the store has failed
  bool is_store_unused_ = false;    // the store is known to hold no slot
  bool is_of_other_group_ = false;  // the store that was found at the start belongs to another group
};

}  // namespace breakwater::feed
