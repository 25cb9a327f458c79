#include "store/lmdb/preallocator.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "store/files/system_errors.hpp"

namespace breakwater {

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

int preallocate_lock_file(const std::filesystem::path& file) {
  constexpr off_t kLockFileBytes = 8192;  // with LMDB's usual 126 readers
  struct stat found{};
  if (::lstat(file.c_str(), &found) == 0 && found.st_blocks > 0) return 0;  // closing it would drop its locks
  const int lock = ::open(file.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
  const int error = lock < 0 ? errno : ::posix_fallocate(lock, 0, kLockFileBytes);
  if (lock >= 0) ::close(lock);
  return is_no_space_errno(error) ? ENOSPC : 0;
}

}  // namespace breakwater
