// Opens a replica's store safely: a child process first checks its files, so that damage cannot crash the replica.
//
// A replica exits after a failed sync. In the log, only the last record can be in doubt, so every start writes that
// record again and syncs it. After a failure in LMDB, the replica creates the marker file `store.doubtful`. At the next
// start, it takes three steps before it votes in open_trusted():
//
// 1. It copies `data.mdb`, bypassing the page cache, and renames the synced copy over the old file.
// 2. A separate process checks the copy like any other store.
// 3. The replica opens the copy, writes an empty transaction, and removes the marker.
//
// After a crash during these steps, the marker remains and the steps begin again.
//
// This is safe because LMDB syncs a transaction's pages before it writes the meta page that commits them. The disk
// therefore holds either the last synced transaction or the whole failed one, and the replica has sent nothing that
// depends on the failed one.
//
// A replica may be killed before it learns that a write failed. Linux reports such an error to the next caller, so
// every start syncs the file first, and copies the store if that fails.
#pragma once

#include <filesystem>
#include <memory>

#include "store/damage/rebuilt_file.hpp"
#include "store/lmdb/lmdb_check.hpp"
#include "store/store.hpp"
#include "store/wal/wal_disk.hpp"

namespace breakwater {

struct GuardVerdict {
  FileCheck check;
  bool exists = false;       // the store's file exists
  std::string outcome = {};  // of a rebuild, in words
};

// Checks the store's files in `directory` (store/lmdb/lmdb_check.hpp) in a child process. An unreadable sector, or a
// crash of the child, counts as damage. Refuses a store that a writer has open, and locks writers out while it reads.
// It forks, so this process must have no LMDB environment open, and no other thread but the one that logs. The child
// ends with this process.
std::expected<GuardVerdict, StoreError> check_in_child(const std::filesystem::path& directory);

// Reads the whole store of a running replica in a child process, before the caller reads it. The replica checked the
// file at its start, but the disk may have damaged it since. A crash of the child counts as damage.
std::expected<void, StoreError> try_reading(const std::filesystem::path& directory);

// Like check_in_child(), but without a child, for a process that is already isolated.
std::expected<GuardVerdict, StoreError> check_in_process(const std::filesystem::path& directory);

struct CheckedDisk {
  std::unique_ptr<WalDisk> disk;
  FileCheck check;  // may still list damaged records, though the file's structure is sound
};
// Opens the file for writing, but only after a check like check_in_child(): the first write could erase the trace of a
// lost transaction. The error for a damaged file ends with `advice`.
std::expected<CheckedDisk, StoreError> open_checked(const std::filesystem::path& directory, const std::string& advice);

// A store that its replica may start from. Do not copy it: `store` refers to `disk`.
struct TrustedStore {
  std::unique_ptr<WalDisk> disk;
  Store store;
  std::vector<std::string> fixed;  // one warning for each repair, and for a missing log
};

// Prepares a store for its replica. If a write had failed, it copies what the disk really holds. It checks the file
// like check_in_child(), and replaces a damaged one with what `repair` makes of it. It opens the store as that of
// `identity`, and starts the write-ahead log if there is space. The store may have losses (store/damage/losses.hpp).
std::expected<TrustedStore, StoreError> open_trusted(const std::filesystem::path& directory,
                                                     const StoreIdentity& identity, const Repair& repair = {});

// Whether open_trusted() would repair this damaged store. It forks, like check_in_child().
bool can_repair(const std::filesystem::path& directory, const Repair& repair);

struct Compacted {
  std::uint64_t bytes_before, bytes_after;  // the size of data.mdb
};
// Replaces the store's file by a copy without free pages. It checks the store before, and the copy before it takes the
// store's place in one rename. So after a crash or an error, the store is whole. It needs space for the copy.
std::expected<Compacted, StoreError> compact_store(const std::filesystem::path& directory);

}  // namespace breakwater
