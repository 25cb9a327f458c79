#include "admin/ownership.hpp"

#include <fmt/format.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstring>

#include "sdk/config/user_error.hpp"

namespace breakwater {

void chown_like(const std::filesystem::path& model, const std::filesystem::path& made) {
  struct stat owner{};
  if (::geteuid() != 0 || ::stat(model.c_str(), &owner) != 0) return;
  std::ignore = ::lchown(made.c_str(), owner.st_uid, owner.st_gid);
}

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

}  // namespace breakwater
