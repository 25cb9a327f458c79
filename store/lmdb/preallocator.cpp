#include "store/lmdb/preallocator.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <vector>

namespace breakwater {

namespace {
bool is_disk_full_error(int error) { return error == ENOSPC || error == EDQUOT || error == EFBIG; }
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

std::expected<bool, int> Preallocator::grow_to(std::size_t bytes, std::size_t filled_bytes) {
  // Allocate in steps: XFS needs as much free space as we ask for, even if the file already has all of it.
  while (without_holes_ < bytes_) {
    const std::size_t step = std::min(kStep, bytes_ - without_holes_);
    const std::expected<bool, int> filled = take(without_holes_, step);
    if (!filled || !*filled) return filled;
    without_holes_ += step;
  }
  while (bytes_ < bytes) {
    const std::expected<bool, int> taken = take_step(bytes_ < filled_bytes);
    if (!taken || !*taken) return taken;
  }
  return true;
}

std::expected<bool, int> Preallocator::take(std::size_t from, std::size_t bytes) {
  int error = 0;
  do {
    error = ::fallocate(file_, 0, static_cast<off_t>(from), static_cast<off_t>(bytes)) == 0 ? 0 : errno;
  } while (error == EINTR);
  if (is_disk_full_error(error)) return false;
  can_reserve_ = error != EOPNOTSUPP && error != ENOSYS;
  if (error != 0 && can_reserve_) return std::unexpected(error);
  return true;
}

// If the file system cannot reserve space, the zeros allocate it.
std::expected<bool, int> Preallocator::take_step(bool fills) {
  static const std::vector<char> zeros(kStep);
  const std::expected<bool, int> taken = take(bytes_, kStep);
  if (!taken || !*taken) return taken;
  std::size_t done = 0;
  while (done < kStep && (fills || !can_reserve_)) {
    const ssize_t written = ::pwrite(file_, zeros.data() + done, kStep - done, static_cast<off_t>(bytes_ + done));
    if (written > 0) done += static_cast<std::size_t>(written);
    else if (written == 0 || is_disk_full_error(errno)) return false;
    else if (errno != EINTR) return std::unexpected(errno);
  }
  without_holes_ = bytes_ += kStep;
  return true;
}

int preallocate_lock_file(const std::filesystem::path& file) {
  constexpr off_t kLockFileBytes = 8192;  // with LMDB's usual 126 readers
  struct stat found{};
  if (::lstat(file.c_str(), &found) == 0 && found.st_blocks > 0) return 0;  // closing it would drop its locks
  const int lock = ::open(file.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
  const int error = lock < 0 ? errno : ::posix_fallocate(lock, 0, kLockFileBytes);
  if (lock >= 0) ::close(lock);
  return is_disk_full_error(error) ? ENOSPC : 0;
}

}  // namespace breakwater
