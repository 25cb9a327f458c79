#include "store/lmdb/preallocator.hpp"

#include <fcntl.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <vector>

#include "store/files/system_errors.hpp"

namespace breakwater {

namespace {

bool has_shared_blocks(int file) {
  constexpr std::uint32_t kExtents = 256;
  std::vector<std::uint64_t> buffer((sizeof(fiemap) + kExtents * sizeof(fiemap_extent)) / sizeof(std::uint64_t));
  auto* const map = reinterpret_cast<fiemap*>(buffer.data());
  map->fm_length = FIEMAP_MAX_OFFSET;
  map->fm_extent_count = kExtents;
  while (::ioctl(file, FS_IOC_FIEMAP, map) == 0 && map->fm_mapped_extents > 0) {
    for (std::uint32_t i = 0; i < map->fm_mapped_extents; ++i) {
      const fiemap_extent& extent = map->fm_extents[i];
      if ((extent.fe_flags & FIEMAP_EXTENT_SHARED) != 0) return true;
      if ((extent.fe_flags & FIEMAP_EXTENT_LAST) != 0) return false;
      map->fm_start = extent.fe_logical + extent.fe_length;
    }
  }
  return false;
}

}  // namespace

Preallocator::Preallocator(int file)
    : file_(file), bytes_(static_cast<std::size_t>(std::max<off_t>(0, ::lseek(file, 0, SEEK_END)))) {}

int Preallocator::cut_at_hole(std::size_t used) {
  if (used >= bytes_) return 0;
  const off_t hole = ::lseek(file_, static_cast<off_t>(used), SEEK_HOLE);
  if (hole < 0 || static_cast<std::size_t>(hole) >= bytes_) return 0;  // no hole, or the file system reports none
  if (::ftruncate(file_, hole) != 0) return errno;
  bytes_ = static_cast<std::size_t>(hole);
  return 0;
}

// It allocates in steps: XFS needs as much free space as we ask for, even if the file already has all of it.
std::expected<bool, int> Preallocator::grow_to(std::size_t bytes) {
  while (without_holes_ < std::max(bytes, bytes_)) {
    const std::size_t step = without_holes_ < bytes_ ? std::min(kStep, bytes_ - without_holes_) : kStep;
    const int error = ::posix_fallocate(file_, static_cast<off_t>(without_holes_), static_cast<off_t>(step));
    if (is_no_space_errno(error)) return false;
    if (error != 0 && error != EINTR) return std::unexpected(error);
    if (error == 0) bytes_ = std::max(bytes_, without_holes_ += step);
  }
  return true;
}

bool lacks_space_to_overwrite(int file, std::size_t bytes) {
  constexpr std::uint32_t kZfsMagic = 0x2fc12fc1;
  struct statfs volume{};
  if (::fstatfs(file, &volume) != 0 || volume.f_bavail * static_cast<std::uint64_t>(volume.f_bsize) >= bytes)
    return false;
  const auto kind = static_cast<std::uint32_t>(volume.f_type);
  return kind == BTRFS_SUPER_MAGIC || kind == kZfsMagic || has_shared_blocks(file);
}

}  // namespace breakwater
