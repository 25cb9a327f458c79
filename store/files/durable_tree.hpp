// Creates, copies and removes files and directories so that the result survives a power failure. Like std::filesystem,
// these functions throw filesystem_error, or set the error code that they are given.
#pragma once

#include <filesystem>

namespace breakwater {

// Creates the directory and its missing parents. Returns false if it was there already.
bool create_directories_durably(const std::filesystem::path& directory);
bool create_directories_durably(const std::filesystem::path& directory, std::error_code& error);

// Copies a file, or a directory with all that is in it, and follows links. It never overwrites a file under `to`. Each
// file appears whole or not at all, so a second call completes an interrupted one.
void copy_durably(const std::filesystem::path& from, const std::filesystem::path& to);

// Removes a file or an empty directory, if it exists.
void remove_durably(const std::filesystem::path& path);

// Syncs a file, or a directory with all that is in it, and then its entry in the parent. It skips a missing path,
// devices, pipes, and the links within a directory. Use it for what a stream or a library has written.
void sync_tree(const std::filesystem::path& path);

}  // namespace breakwater
