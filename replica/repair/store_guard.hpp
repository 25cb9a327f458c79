// Opens a replica's store for writing. It changes no record before the verdict (replica/repair/inspection.hpp).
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

#include "replica/repair/inspection.hpp"
#include "store/wal/wal_disk.hpp"

namespace breakwater {

// Opens a store whose verdict is Sound. The error for any other ends with `advice`.
std::expected<std::unique_ptr<WalDisk>, StoreError> open_sound(const std::filesystem::path& directory,
                                                               const std::string& advice);

// A store that its replica may start from. Do not copy it: `store` refers to `disk`.
struct TrustedStore {
  std::unique_ptr<WalDisk> disk;
  Store store;
  std::vector<std::string> fixed;  // one warning for each repair, and for a missing log
};

// Prepares a store for its replica. If a write had failed, it copies what the disk really holds. It rebuilds a damaged
// store whose verdict is Repairable, and notes `now` as the time of that. It opens the store as that of `identity`, and
// starts the write-ahead log if there is space. The store may have losses (store/damage/losses.hpp).
std::expected<TrustedStore, StoreError> open_trusted(const std::filesystem::path& directory,
                                                     const StoreIdentity& identity, AgreedTime now = {},
                                                     const std::optional<FoundDamage>& found = {},
                                                     const Volume& volume = {});

struct Compacted {
  std::uint64_t bytes_before, bytes_after;  // the size of data.mdb
};
// Replaces the store's file by a copy without free pages. It checks the store before, and the copy before it takes the
// store's place in one rename. So after a crash or an error, the store is whole. It needs space for the copy.
std::expected<Compacted, StoreError> compact_store(const std::filesystem::path& directory);

}  // namespace breakwater
