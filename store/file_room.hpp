// Space for a file, taken before it is needed.
#pragma once

#include <cstddef>
#include <expected>
#include <filesystem>

namespace breakwater {

// The file is kept longer than what it holds, filled with zeros: whoever writes within its length needs no more space,
// and a full disk shows here, before anything is written that counts. One thread.
class FileRoom {
 public:
  static constexpr std::size_t kStep = std::size_t{1} << 20;

  FileRoom() = default;
  // `file` must stay open as long as this lives.
  explicit FileRoom(int file);
  std::size_t bytes() const { return bytes_; }
  // Cuts the file off at its first hole from `used` on, where it holds nothing: a length that was never taken would
  // have to be filled. Returns 0 or an errno.
  int cut_at_hole(std::size_t used);
  // Makes the file at least this long, a step at a time. False: the disk, or its user's quota, is full, and some of the
  // steps may have been taken. An error is the errno of anything else.
  std::expected<bool, int> reach(std::size_t bytes);

 private:
  std::expected<bool, int> take(std::size_t from, std::size_t bytes);
  std::expected<bool, int> take_step();

  int file_ = -1;
  std::size_t bytes_ = 0;
  std::size_t without_holes_ = 0;  // up to here; where a copy left out zeros, nothing is taken yet
};

// LMDB writes its lock file through a map, which ends the process on a full disk. This takes the space of a new one
// first. Returns 0, or ENOSPC; LMDB reports any other failure.
int take_room_for_lock_file(const std::filesystem::path& file);

}  // namespace breakwater
