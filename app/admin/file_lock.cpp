#include "app/admin/file_lock.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cstring>

#include "app/admin/ownership.hpp"
#include "sdk/config/cluster_dir.hpp"
#include "store/files/system_errors.hpp"

namespace breakwater {

FileLock::FileLock(const std::filesystem::path& file)
    : fd_(::open(file.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600)) {
  if (const int error = errno; fd_ < 0) {
    const char* const as_owner = "run this as the owner of the cluster";
    throw UserError(file.string() + ": cannot be written: " + std::strerror(error) + "; " +
                    (error == EACCES ? as_owner : fix_for_errno(error, as_owner)))
        .passing_if(is_transient_errno(error));
  }
  chown_like(file.parent_path(), file);
}

FileLock::~FileLock() { ::close(fd_); }

bool FileLock::take() { return ::flock(fd_, LOCK_EX | LOCK_NB) == 0; }

void FileLock::release() { ::flock(fd_, LOCK_UN); }

}  // namespace breakwater
