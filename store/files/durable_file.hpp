// Writes and renames files so that the change survives a power failure. Every error is an errno.
#pragma once

#include <sys/types.h>

#include <expected>
#include <filesystem>
#include <optional>

#include "core/bytes.hpp"

namespace breakwater {

struct FileOptions {
  // If false, an existing file or link is an error (EEXIST), and exactly one of several concurrent writers succeeds.
  // If true, the caller must keep other writers of this file out. The temporary file is then FILE.new, so the next
  // write removes what a crash has left.
  bool replaces = false;
  mode_t mode = 0600;  // the file never has more permissions than these
  bool ignores_umask = false;
  // If root writes, the file gets the owner and the group of this path, also outside a cluster directory.
  std::optional<std::filesystem::path> owner_of = std::nullopt;
};

// Writes `content` to a temporary file in the same directory, syncs it, names it `file`, and syncs the directory. So a
// reader never sees a part of the content, not even after a power failure. It never writes through a symbolic link in
// that directory, so root may use it in another user's directory.
//
// After an error, the temporary file is gone and `file` is unchanged. There is one exception: if the last sync fails,
// `file` has the new content, but a power failure may undo that. Any thread may call it.
std::expected<void, int> write_durably(const std::filesystem::path& file, ByteView content,
                                       const FileOptions& options = {});

// Creates a marker file, whose mere existence tells the program something at its next start. Because the disk may be
// failing, the file stays even if `content` cannot be written or synced. Returns false only if it cannot be created.
bool write_mark(const std::filesystem::path& file, ByteView content = {});

// Renames a file whose content is already synced, within one directory, and syncs that directory. It replaces `to`.
std::expected<void, int> rename_durably(const std::filesystem::path& from, const std::filesystem::path& to);

// Makes the creations, renames and removals in `directory` durable. An empty path is the current directory.
std::expected<void, int> sync_directory(const std::filesystem::path& directory);

}  // namespace breakwater
