#include "app/admin/file_lock.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "app/admin/ownership.hpp"
#include "sdk/config/cluster_dir.hpp"

namespace breakwater {

FileLock::FileLock(const std::filesystem::path& file)
    : fd_(::open(file.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600)) {
  if (fd_ < 0) throw UserError(file.string() + ": cannot be written; run this as the owner of the cluster");
  chown_like(file.parent_path(), file);
}

FileLock::~FileLock() { ::close(fd_); }

bool FileLock::take() { return ::flock(fd_, LOCK_EX | LOCK_NB) == 0; }

void FileLock::release() { ::flock(fd_, LOCK_UN); }

}  // namespace breakwater
