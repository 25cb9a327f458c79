// A replica counts as running exactly while a process holds this lock on its directory (docs/design/decisions.md).
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <optional>

#include "store/files/file_descriptor.hpp"

namespace breakwater {

// Locks replica-N/ itself, which works on a full or read-only disk and across containers. The kernel releases the lock
// when the process ends. The holder also writes and locks replica-N/pid, so that the kernel can tell its pid to others.
class ReplicaLock {
 public:
  // Opens the directory. Throws std::filesystem::filesystem_error.
  explicit ReplicaLock(const std::filesystem::path& data_dir);
  ~ReplicaLock() { remove_pid_file(); }

  // Returns false while another process holds the lock, even briefly in is_locked().
  bool take();
  bool has_pid_file() const { return pid_file_ && pid_file_->is_open(); }
  // A signal handler may call this.
  void remove_pid_file() const;

 private:
  const std::filesystem::path pid_path_;
  const FileDescriptor directory_;
  std::optional<FileDescriptor> pid_file_;  // set once the lock is held
};

// Whether a process holds the lock. Also false if this user may not read the directory.
bool is_locked(const std::filesystem::path& data_dir);

// Returns the holder of the lock, as this process's namespace numbers it. Returns nothing if the holder is not visible
// from here, or has no pid file. The holder itself must not call this: closing the file would unlock it.
std::optional<pid_t> lock_holder(const std::filesystem::path& data_dir);

}  // namespace breakwater
