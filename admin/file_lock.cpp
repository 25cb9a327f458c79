#include "admin/file_lock.hpp"

#include <fcntl.h>
#include <sys/file.h>

#include <cstring>

#include "admin/ownership.hpp"
#include "sdk/config/user_error.hpp"
#include "store/files/system_errors.hpp"

namespace breakwater {

FileLock::FileLock(const std::filesystem::path& file)
    : file_(::open(file.c_str(), O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600)) {
  if (const int error = errno; !file_.is_open()) {
    const char* const as_owner = "run this as the owner of the cluster";
    throw UserError(file.string() + ": cannot be written: " + std::strerror(error) + "; " +
                    (error == EACCES ? as_owner : fix_for_errno(error, as_owner)))
        .passing_if(is_transient_errno(error));
  }
  chown_like(file.parent_path(), file);
}

bool FileLock::take() { return ::flock(file_.get(), LOCK_EX | LOCK_NB) == 0; }

void FileLock::release() { ::flock(file_.get(), LOCK_UN); }

}  // namespace breakwater
