// Reserves disk space for a file before it is needed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>

namespace breakwater {

// Keeps the file longer than its content. A write within that length needs no more space, so this
// class detects a full disk before any real data is written. One thread.
class Preallocator {
 public:
  static constexpr std::size_t kStep = std::size_t{1} << 20;

  Preallocator() = default;
  // `file` must stay open as long as this lives.
  explicit Preallocator(int file);
  std::size_t bytes() const { return bytes_; }
  // Truncates the file at the first hole at or after `used`, where its content ends. Otherwise we would have to fill
  // all of the unallocated length. Returns 0 or an errno.
  int cut_at_hole(std::size_t used);
  // Makes the file at least this long, a step at a time. Returns false if the disk or the user's quota is full; some
  // steps may have succeeded. For any other failure, the error is the errno.
  std::expected<bool, int> grow_to(std::size_t bytes);

 private:
  int file_ = -1;
  std::size_t bytes_ = 0;
  std::size_t without_holes_ = 0;  // allocated up to here; a sparse copy may have holes after that
};

// A copy-on-write file system needs free space even to overwrite a block, and so does a file that shares its blocks
// with a copy. Returns whether that holds for `file`, and fewer than `bytes` are free.
bool lacks_space_to_overwrite(int file, std::size_t bytes);

}  // namespace breakwater
