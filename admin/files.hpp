// How a command handles files on this machine. It gives up root's rights before it changes a user's store, locks files
// so that two commands cannot change them at the same time, and removes its temporary directories.
#pragma once

#include <filesystem>
#include <string_view>

#include "store/files/file_descriptor.hpp"

namespace breakwater {

// Drops root's privileges permanently, and continues as the owner of `model`, so that no symbolic link can lead the
// process to files which that user may not change. Does nothing unless the caller is root. Throws UserError.
void act_as_owner_of(const std::filesystem::path& model);

// The name of a lock file in the cluster directory. A command holds its lock while it makes or erases replica keys.
inline constexpr const char* kKeysLock = "change.lock";

// A lock on `file`, which is created if missing. The lock is released when this object or its process ends.
class FileLock {
 public:
  explicit FileLock(const std::filesystem::path& file);  // throws UserError when the file cannot be opened

  // Returns false while another process holds the lock.
  bool take();
  void release();

 private:
  const FileDescriptor file_;
};

// Creates breakwater-<name>-XXXXXX in the machine's temporary directory. Throws UserError.
std::filesystem::path make_temporary_directory(std::string_view name);

// The destructor removes the directory and its content, as far as it can. Create this object before the group that uses
// the directory, so that it outlives the group's processes.
class TemporaryDirectory {
 public:
  explicit TemporaryDirectory(std::filesystem::path dir) : dir_(std::move(dir)) {}
  ~TemporaryDirectory() {
    std::error_code ignored;
    std::filesystem::remove_all(dir_, ignored);
  }
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
  const std::filesystem::path& path() const { return dir_; }

 private:
  std::filesystem::path dir_;
};

}  // namespace breakwater
