// The one place that creates files and directories.
//
// What root creates within a cluster directory gets the owner of the directory in which it lies. So an administrator's
// command never locks the cluster's owner out. Nothing that exists already changes its owner, and neither does the
// target of a link. Any thread may call these functions.
#pragma once

#include <sys/types.h>

#include <filesystem>

#include "store/files/file_descriptor.hpp"

namespace breakwater {

// `init` makes a new cluster in a subdirectory of this name, before the cluster directory has a cluster.toml.
inline constexpr const char* kUnfinishedInit = ".unfinished-init";

// Like open(2) with O_CREAT and O_CLOEXEC. If the result is not open, errno says why.
FileDescriptor create_file(const std::filesystem::path& file, int flags, mode_t mode = 0600);

// Creates an empty file, by default a private one. Call it before a stream or a library opens the file, which would
// choose the mode and the owner. A file that exists keeps both, and is not opened: closing it would drop this
// process's SQLite locks. Returns false, and sets errno, on an error; the caller's own open() then meets the same.
bool create_empty_file(const std::filesystem::path& file, mode_t mode = 0600);

// Like mkdir(2). Returns false, and sets errno, on an error.
bool make_directory(const std::filesystem::path& directory, mode_t mode = 0777);

}  // namespace breakwater
