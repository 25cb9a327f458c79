#include "app/admin/ownership.hpp"

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

namespace breakwater {

int chown_like(const std::filesystem::path& model, const std::filesystem::path& made) {
  if (::geteuid() != 0) return 0;
  struct stat owner{};
  if (::stat(model.c_str(), &owner) != 0) return errno;
  return ::lchown(made.c_str(), owner.st_uid, owner.st_gid) == 0 ? 0 : errno;
}

int become_owner_of(const std::filesystem::path& model) {
  if (::geteuid() != 0) return 0;
  struct stat owner{};
  if (::stat(model.c_str(), &owner) != 0) return errno;
  if (owner.st_uid == 0) return 0;
  // The directory's group may be root's.
  const passwd* const user = ::getpwuid(owner.st_uid);
  const gid_t group = user != nullptr ? user->pw_gid : owner.st_gid;
  const int grouped = user != nullptr ? ::initgroups(user->pw_name, group) : ::setgroups(0, nullptr);
  return grouped == 0 && ::setgid(group) == 0 && ::setuid(owner.st_uid) == 0 ? 0 : errno;
}

}  // namespace breakwater
