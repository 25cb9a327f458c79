// The files of an LMDB environment, and the checks before LMDB may open them.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

#include "store/disk.hpp"

struct MDB_env;

namespace breakwater {

struct FileIdentity {
  std::uint64_t device, inode, bytes;
  bool is_same_file(const FileIdentity& other) const { return device == other.device && inode == other.inode; }
};
// Describes `path` within the directory `fd`, or else `fd` itself. Returns nothing, and sets errno, if that fails.
std::optional<FileIdentity> identity_of(int fd, const std::filesystem::path& path);

StoreError store_in_use(const std::filesystem::path& directory);
// The error of a system call that has just set errno.
StoreError failed_call(const std::filesystem::path& path, std::string_view action);

// Opens the store in `directory` for writing. LMDB's lock file is in this process's memory, because a write to a mapped
// file can need disk space. So the caller must keep other writers out. Returns an LMDB or system error code.
int open_with_private_lock_file(MDB_env* env, const std::filesystem::path& directory);

// Creates an empty store atomically: after a power failure, the file is either complete or absent.
int create_data_file(const std::filesystem::path& directory);

// Returns the id of the last transaction that was committed to the data file.
std::uint64_t last_transaction(MDB_env* env);

// Returns an error unless the library is LMDB 0.9. Another version may write files that store/lmdb/lmdb_pages.hpp
// cannot read, so a replica would refuse its own store at the next start.
std::optional<StoreError> lmdb_version_error();

// Returns an error that names the file if it is long but takes almost no disk space. No replica writes such a file, and
// reading its holes would take hours. Returns nothing if the file is normal or does not exist.
std::optional<StoreError> sparse_file_error(const std::filesystem::path& data_file);

}  // namespace breakwater
