// Owns a file descriptor.
#pragma once

#include <unistd.h>

#include <utility>

namespace breakwater {

// Closes the descriptor at the end of its scope. A negative one, as from a failed open(), is never closed.
class FileDescriptor {
 public:
  explicit FileDescriptor(int fd) : fd_(fd) {}
  FileDescriptor(FileDescriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  FileDescriptor& operator=(FileDescriptor&&) = delete;
  ~FileDescriptor() { close(); }

  int get() const { return fd_; }
  bool is_open() const { return fd_ >= 0; }
  int release() { return std::exchange(fd_, -1); }  // the caller must close it
  // Returns false, and sets errno, if the system reports an error. The descriptor is closed either way.
  bool close() { return !is_open() || ::close(std::exchange(fd_, -1)) == 0; }

 private:
  int fd_;
};

}  // namespace breakwater
