#include "tests/store/disk/calls.hpp"

#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <string>

namespace breakwater::disk_tests {

std::function<int(DiskCall call)> on_disk_call;

namespace {

// True if the call must fail.
bool fails(int fd, DiskCall call) {
  if (!on_disk_call) return false;
  const auto name = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd)).filename();
  call.is_in_log = name == "wal";
  if (!call.is_in_log && name != "data.mdb") return false;
  call.is_synced = (::fcntl(fd, F_GETFL) & O_DSYNC) != 0;
  const int error = on_disk_call(std::move(call));
  if (error != 0) errno = error;
  return error != 0;
}

}  // namespace
}  // namespace breakwater::disk_tests

using breakwater::disk_tests::DiskCall;
using breakwater::disk_tests::fails;

extern "C" {

ssize_t pwrite(int fd, const void* data, size_t size, off_t offset) {
  const auto* bytes = static_cast<const std::uint8_t*>(data);
  if (fails(fd, {DiskCall::Kind::write, static_cast<std::uint64_t>(offset), size, {bytes, bytes + size}})) return -1;
  return ::syscall(SYS_pwrite64, fd, data, size, offset);
}

ssize_t writev(int fd, const iovec* parts, int count) {
  DiskCall call{DiskCall::Kind::write, static_cast<std::uint64_t>(::lseek(fd, 0, SEEK_CUR)), 0, {}};
  for (int i = 0; i < count; ++i) {
    const auto* bytes = static_cast<const std::uint8_t*>(parts[i].iov_base);
    call.data.insert(call.data.end(), bytes, bytes + parts[i].iov_len);
  }
  call.length = call.data.size();
  if (fails(fd, std::move(call))) return -1;
  return ::syscall(SYS_writev, fd, parts, count);
}

int fdatasync(int fd) {
  if (fails(fd, {DiskCall::Kind::sync, 0, 0, {}})) return -1;
  return static_cast<int>(::syscall(SYS_fdatasync, fd));
}

int fsync(int fd) {
  if (fails(fd, {DiskCall::Kind::sync, 0, 0, {}})) return -1;
  return static_cast<int>(::syscall(SYS_fsync, fd));
}

int posix_fallocate(int fd, off_t offset, off_t size) {
  if (fails(fd, {DiskCall::Kind::allocate, static_cast<std::uint64_t>(offset), static_cast<std::uint64_t>(size), {}}))
    return errno;
  return ::syscall(SYS_fallocate, fd, 0, offset, size) == 0 ? 0 : errno;
}
}
