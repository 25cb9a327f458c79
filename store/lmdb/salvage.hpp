// Salvages a store after a failed write or sync.
#pragma once

#include <filesystem>
#include <optional>

#include "store/disk.hpp"

namespace breakwater {

// After a failed sync, the page cache may report data as written although the disk does not have it. So we mark the
// store with a file next to its directory. The next process that opens the store copies the real content of the disk
// into a new, synced file, before any check runs.
std::filesystem::path write_failure_marker(const std::filesystem::path& directory);
// The mark names LMDB's last transaction before the failure, if that is known. Returns false if the mark cannot be
// made. This process then makes it when it next opens the store. Before another process may use the store, the machine
// must be restarted.
bool mark_write_failure(const std::filesystem::path& directory, std::optional<std::uint64_t> last_good = std::nullopt);
// Returns the transaction that the mark names, if there is a mark and it names one.
std::optional<std::uint64_t> last_good_transaction(const std::filesystem::path& directory);
// Removes the mark. The caller must have opened the copy and written to it. Until then, LMDB's older meta page may
// still hold the remains of the failed write (store/lmdb/lmdb_check.hpp).
void clear_write_failure(const std::filesystem::path& directory);

struct Salvaged {
  std::size_t bytes = 0;
};
// Copies data.mdb if it is marked, or if a sync fails now (which reveals an unreported write failure). The mark stays.
// A crash at any step is safe, because the next start copies again. Returns nothing if no copy was needed. The caller
// guarantees that nobody else has the store open for writing. The error says what is wrong with the disk. An unreadable
// sector is an error only if a record needs it.
std::expected<std::optional<Salvaged>, StoreError> salvage_if_marked(const std::filesystem::path& directory);

}  // namespace breakwater
