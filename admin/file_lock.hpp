// A file lock that keeps two administrative commands from changing the same files at the same time.
#pragma once

#include <filesystem>

#include "store/files/file_descriptor.hpp"

namespace breakwater {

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

}  // namespace breakwater
