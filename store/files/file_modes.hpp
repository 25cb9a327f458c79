// Keeps files from the other users of the machine: those with secrets, and those with bookings.
#pragma once

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <string>
#include <string_view>

#include "store/files/file_descriptor.hpp"

namespace breakwater {

// Whether a private file that is made in `directory` shows as open to all users. That is so on a Windows drive in WSL,
// and on FAT, where chmod changes nothing. Returns false if no file can be made there.
inline bool ignores_file_modes(const std::filesystem::path& directory) {
  std::string name = (directory / ".mode-XXXXXX").string();
  const FileDescriptor file(::mkstemp(name.data()));
  if (!file.is_open()) return false;

  struct stat info{};
  const bool is_open_to_others = ::fstat(file.get(), &info) == 0 && (info.st_mode & S_IRWXO) != 0;
  ::unlink(name.c_str());
  return is_open_to_others;
}

// What to tell the user about such a directory, after its name.
inline constexpr std::string_view kIgnoresFileModes =
    "this file system opens every file to all users, as a Windows drive does in WSL, so it cannot hold keys; "
    "use a directory on a Linux file system, as with --dir ~/cluster";

// Takes all rights of the group and of others from a directory, and from what is in it. It follows no link within.
// Returns whether the directory itself is private now, which keeps others from all the rest.
inline bool make_tree_private(const std::filesystem::path& directory) {
  namespace fs = std::filesystem;
  constexpr fs::perms kOfOthers = fs::perms::group_all | fs::perms::others_all;
  std::error_code ignored, unlisted;  // another process may remove files meanwhile
  const auto is_open = [&](const fs::path& path) {
    return (fs::status(path, ignored).permissions() & kOfOthers) != fs::perms::none;
  };
  const auto close = [&](const fs::path& path) {
    if (is_open(path)) fs::permissions(path, kOfOthers, fs::perm_options::remove, ignored);
  };

  close(directory);
  for (fs::recursive_directory_iterator at(directory, unlisted); !unlisted && at != end(at); at.increment(unlisted)) {
    if (!at->is_symlink(ignored)) close(at->path());
  }
  return !is_open(directory);
}

}  // namespace breakwater
