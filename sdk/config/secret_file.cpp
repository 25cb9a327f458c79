#include "sdk/config/secret_file.hpp"

#include <sys/statvfs.h>

#include "sdk/config/shell_path.hpp"
#include "store/files/file_modes.hpp"

namespace breakwater {

std::optional<std::string> secret_file_fault(const std::filesystem::path& file, const std::string& secret) {
  struct stat info{};
  if (::stat(file.c_str(), &info) != 0) return std::nullopt;
  // Containers get their secrets on a read-only mount, by default with a mode that lets all their users read.
  struct statvfs mount{};
  const bool is_read_only = ::statvfs(file.c_str(), &mount) == 0 && (mount.f_flag & ST_RDONLY) != 0;
  // Kubernetes' `fsGroup` gives a group of this process access to all files of a volume. If we own the file, undo that.
  const bool is_of_fs_group =
      (info.st_mode & 0777) == 0660 && (info.st_gid == ::getegid() || ::group_member(info.st_gid) != 0);
  if (is_of_fs_group && info.st_uid == ::geteuid()) ::chmod(file.c_str(), 0600);

  if ((info.st_mode & (S_IWGRP | S_IRWXO)) == 0 || is_of_fs_group || is_read_only) return std::nullopt;
  if (ignores_file_modes(file.parent_path())) return std::string(kIgnoresFileModes);
  return "the " + secret + " is open to others; run: chmod 600 " + shell_path(file);
}

}  // namespace breakwater
