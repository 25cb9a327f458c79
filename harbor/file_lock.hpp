// One command at a time, of those that would undo each other's work.
#pragma once

#include <filesystem>

namespace breakwater {

// In a harbor: for who makes new keys for replicas.
inline constexpr const char* kKeysLock = "rejoin.lock";

// A lock on `file`, which is made when it is missing. It ends with this object, and with its process.
class FileLock {
 public:
  explicit FileLock(const std::filesystem::path& file);  // throws UserError when the file cannot be opened
  ~FileLock();
  FileLock(const FileLock&) = delete;
  FileLock& operator=(const FileLock&) = delete;

  // False while another process has it.
  bool take();
  void release();

 private:
  int fd_;
};

}  // namespace breakwater
