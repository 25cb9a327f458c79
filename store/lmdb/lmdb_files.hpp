// The two files of an LMDB environment: data.mdb and lock.mdb. Internal to store/lmdb/.
#pragma once

#include <lmdb.h>

#include <cstdint>
#include <filesystem>

namespace breakwater {

// A reader writes only to a lock file that is small, regular, and has no other name.
bool may_write_lock_file(const std::filesystem::path& directory);

// Creates an empty store atomically: after a power failure, the file is either complete or absent.
int create_data_file(const std::filesystem::path& directory);

// Returns the id of the last transaction that was committed to the data file.
std::uint64_t last_transaction(MDB_env* env);

// A writer uses a lock file only if it agrees with the data file on the last transaction.
bool has_stale_lock_file(MDB_env* env);

}  // namespace breakwater
