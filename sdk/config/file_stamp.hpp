// Tells whether a file has changed, without reading it.
#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <filesystem>

namespace breakwater {

// Changes whenever a file's content or permissions do, because it includes the ctime, which no tool can set back.
struct FileStamp {
  std::uint64_t inode = 0;
  std::int64_t changed_s = 0, changed_ns = 0;
  bool operator==(const FileStamp&) const = default;
};

// Returns all zeros if the file is missing.
inline FileStamp stamp_of(const std::filesystem::path& file) {
  struct stat found{};
  if (::stat(file.c_str(), &found) != 0) return {};
  return {found.st_ino, found.st_ctim.tv_sec, found.st_ctim.tv_nsec};
}

}  // namespace breakwater
