// Salvages a store after a failed write or sync.
#pragma once

#include <filesystem>
#include <optional>

#include "store/disk.hpp"

namespace breakwater {

// Returns the path of the marker file, which lies next to the store's directory. After a failed sync, the page cache
// may show data that the disk does not have. So the next process that finds the marker copies what the disk really
// holds into a new, synced file, before any check runs.
std::filesystem::path write_failure_marker(const std::filesystem::path& directory);
// Creates the marker, with `last_good`: LMDB's last transaction before the failure, if known. If that fails, it returns
// false, and this process retries when it next opens the store. Another process may then use the store only after a
// reboot.
bool mark_write_failure(const std::filesystem::path& directory, std::optional<std::uint64_t> last_good = std::nullopt);
// Returns the `last_good` that the marker holds, if any.
std::optional<std::uint64_t> last_good_transaction(const std::filesystem::path& directory);
// Removes the marker. The caller must have opened the new copy and written to it. Until then, LMDB's older meta page
// may still hold the remains of the failed write (store/lmdb/lmdb_check.hpp).
void clear_write_failure(const std::filesystem::path& directory);

struct Salvaged {
  std::size_t bytes = 0;
};
// Copies data.mdb if the marker exists, or if a sync fails now (which reveals an unreported write failure); otherwise
// returns nothing. The marker stays, so after a crash the next start copies again. Nobody else may have the store open
// for writing. The error says what is wrong with the disk. An unreadable sector is an error only if a record needs it.
std::expected<std::optional<Salvaged>, StoreError> salvage_if_marked(const std::filesystem::path& directory);

}  // namespace breakwater
