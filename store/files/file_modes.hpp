// Tells whether a file system can keep a secret file from other users.
#pragma once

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

}  // namespace breakwater
