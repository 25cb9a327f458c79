#include "store/files/durable_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <tuple>

#include "store/files/file_descriptor.hpp"
#include "store/files/new_files.hpp"

namespace breakwater {

namespace {

// Creates the temporary file for `file`, and stores its path in `temporary`. O_EXCL follows no link.
FileDescriptor open_temporary_file(const std::filesystem::path& file, const FileOptions& options,
                                   std::filesystem::path& temporary) {
  constexpr int kFlags = O_WRONLY | O_EXCL;
  if (options.replaces) {
    temporary = file.string() + ".new";
    ::unlink(temporary.c_str());  // a crash may have left it, even with another owner
    return create_file(temporary, kFlags, options.mode);
  }
  for (unsigned attempt = 0;; ++attempt) {
    temporary = file.parent_path() / fmt::format(".part-{}-{}", ::getpid(), attempt);
    FileDescriptor made = create_file(temporary, kFlags, options.mode);
    if (made.is_open() || errno != EEXIST) return made;
  }
}

// These three return false, and set errno, if they fail.

bool set_owner_and_mode(int fd, const FileOptions& options) {
  if (options.ignores_umask && ::fchmod(fd, options.mode) != 0) return false;
  if (!options.owner_of || ::geteuid() != 0) return true;
  struct stat model{};
  return ::stat(options.owner_of->c_str(), &model) == 0 && ::fchown(fd, model.st_uid, model.st_gid) == 0;
}

bool write_and_sync(int fd, ByteView content) {
  while (!content.empty()) {
    const ssize_t written = ::write(fd, content.data(), content.size());
    if (written < 0 && errno == EINTR) continue;
    if (written == 0) errno = ENOSPC;
    if (written <= 0) return false;
    content = content.subspan(static_cast<std::size_t>(written));
  }
  return ::fsync(fd) == 0;
}

bool rename_into_place(const char* from, const char* to, bool replaces) {
  if (replaces) return ::rename(from, to) == 0;
  if (::renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0) return true;
  // Some file systems, such as NFS, lack RENAME_NOREPLACE. A hard link never replaces a file either.
  if (errno == EEXIST || ::link(from, to) != 0) return false;
  ::unlink(from);
  return true;
}

}  // namespace

std::expected<void, int> write_durably(const std::filesystem::path& file, ByteView content,
                                       const FileOptions& options) {
  std::filesystem::path temporary;
  FileDescriptor out = open_temporary_file(file, options, temporary);
  if (!out.is_open()) return std::unexpected(errno);
  if (set_owner_and_mode(out.get(), options) && write_and_sync(out.get(), content) && out.close() &&
      rename_into_place(temporary.c_str(), file.c_str(), options.replaces)) {
    return sync_directory(file.parent_path());
  }
  const int error = errno;
  ::unlink(temporary.c_str());
  return std::unexpected(error);
}

bool write_mark(const std::filesystem::path& file, ByteView content) {
  const FileDescriptor out = create_file(file, O_WRONLY | O_NOFOLLOW);
  if (out.get() < 0) return false;
  if (!content.empty()) std::ignore = ::write(out.get(), content.data(), content.size());
  std::ignore = ::fsync(out.get());
  std::ignore = sync_directory(file.parent_path());
  return true;
}

std::expected<void, int> rename_durably(const std::filesystem::path& from, const std::filesystem::path& to) {
  if (::rename(from.c_str(), to.c_str()) != 0) return std::unexpected(errno);
  return sync_directory(to.parent_path());
}

std::expected<void, int> sync_directory(const std::filesystem::path& directory) {
  const FileDescriptor opened(::open(directory.empty() ? "." : directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!opened.is_open() || ::fsync(opened.get()) != 0) return std::unexpected(errno);
  return {};
}

}  // namespace breakwater
