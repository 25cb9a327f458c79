#include "admin/files.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstring>

#include "sdk/config/user_error.hpp"
#include "store/files/new_files.hpp"
#include "store/files/system_errors.hpp"

namespace breakwater {

void act_as_owner_of(const std::filesystem::path& model) {
  if (::geteuid() != 0) return;
  if (struct stat owner{}; ::stat(model.c_str(), &owner) == 0) {
    if (owner.st_uid == 0) return;
    // Take the group from the user's entry, because the directory's group may be root's.
    const passwd* const user = ::getpwuid(owner.st_uid);
    const gid_t group = user != nullptr ? user->pw_gid : owner.st_gid;
    const int grouped = user != nullptr ? ::initgroups(user->pw_name, group) : ::setgroups(0, nullptr);
    if (grouped == 0 && ::setgid(group) == 0 && ::setuid(owner.st_uid) == 0) return;
  }
  throw UserError(fmt::format("cannot act as the owner of {}: {}; run this as that user, as with 'runuser -u'",
                              model.native(), std::strerror(errno)));
}

FileLock::FileLock(const std::filesystem::path& file) : file_(create_file(file, O_RDWR | O_NOFOLLOW)) {
  if (const int error = errno; !file_.is_open()) {
    const char* const as_owner = "run this as the owner of the cluster";
    throw UserError(file.string() + ": cannot be written: " + std::strerror(error) + "; " +
                    (error == EACCES ? as_owner : fix_for_errno(error, as_owner)))
        .passing_if(is_transient_errno(error));
  }
}

bool FileLock::take() { return ::flock(file_.get(), LOCK_EX | LOCK_NB) == 0; }

void FileLock::release() { ::flock(file_.get(), LOCK_UN); }

std::filesystem::path make_temporary_directory(std::string_view name) {
  const std::string pattern = fmt::format("breakwater-{}-XXXXXX", name);
  std::error_code missing;
  std::string path = (std::filesystem::temp_directory_path(missing) / pattern).string();
  if (missing) throw UserError("the directory for temporary files is missing; set TMPDIR to a writable place");
  if (::mkdtemp(path.data()) == nullptr) throw UserError(path + ": cannot be made; set TMPDIR to a writable place");
  return path;
}

}  // namespace breakwater
