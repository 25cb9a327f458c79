// Reserves disk space for a file before it is needed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>

namespace breakwater {

// Keeps a file longer than its content, so that a full disk shows before any real data is written. One thread.
class Preallocator {
 public:
  static constexpr std::size_t kStep = std::size_t{1} << 20;

  Preallocator() = default;
  // `file` must stay open as long as this lives.
  explicit Preallocator(int file);
  std::size_t bytes() const { return bytes_; }
  // Truncates the file at the first hole at or after `used`, the end of its content, so that grow_to() need not fill a
  // long sparse tail. Returns 0 or an errno.
  int cut_at_hole(std::size_t used);
  // Makes the file at least this long, a step at a time. Returns false if the disk or the user's quota is full; some
  // steps may have succeeded. For any other failure, the error is the errno.
  std::expected<bool, int> grow_to(std::size_t bytes);

 private:
  int file_ = -1;
  std::size_t bytes_ = 0;
  std::size_t without_holes_ = 0;  // allocated up to here; a sparse copy may have holes after that
};

// True if fewer than `bytes` are free, and `file` needs free space even to overwrite a block. That is so on a
// copy-on-write file system, and for a file that shares its blocks with a copy.
bool lacks_space_to_overwrite(int file, std::size_t bytes);

}  // namespace breakwater
