#include "store/files/new_files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <optional>
#include <tuple>

namespace breakwater {

namespace {

bool is_within_cluster(const std::filesystem::path& entry) {
  std::error_code unknown;
  for (std::filesystem::path at = weakly_canonical(absolute(entry, unknown), unknown); at.has_relative_path();
       at = at.parent_path()) {
    if (at.filename() == kUnfinishedInit || exists(at.parent_path() / "cluster.toml", unknown)) return true;
  }
  return false;
}

// A user's directory in which root is about to create an entry. It is held open, so that its user cannot put another
// directory in its place, and get a file there.
struct UsersDirectory {
  FileDescriptor opened;
  uid_t owner;
  gid_t group;

  static std::optional<UsersDirectory> above(const std::filesystem::path& entry) {
    if (::geteuid() != 0) return std::nullopt;
    FileDescriptor opened(::open((entry.parent_path() / ".").c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    struct stat info{};
    if (::fstat(opened.get(), &info) != 0 || info.st_uid == 0 || !is_within_cluster(entry)) return std::nullopt;
    return UsersDirectory{std::move(opened), info.st_uid, info.st_gid};
  }
  // In a container, root may lack the right to do this. The entry then stays root's.
  void give(const FileDescriptor& made) const { std::ignore = ::fchown(made.get(), owner, group); }
};

}  // namespace

FileDescriptor create_file(const std::filesystem::path& file, int flags, mode_t mode) {
  flags |= O_CREAT | O_CLOEXEC;
  if (const std::optional<UsersDirectory> directory = UsersDirectory::above(file)) {
    FileDescriptor made(::openat(directory->opened.get(), file.filename().c_str(), flags | O_EXCL, mode));
    if (made.is_open()) directory->give(made);
    if (made.is_open() || errno != EEXIST) return made;
  }
  return FileDescriptor(::open(file.c_str(), flags, mode));
}

bool create_empty_file(const std::filesystem::path& file, mode_t mode) {
  return ::access(file.c_str(), F_OK) == 0 || create_file(file, O_WRONLY, mode).is_open();
}

bool make_directory(const std::filesystem::path& directory, mode_t mode) {
  const std::optional<UsersDirectory> parent = UsersDirectory::above(directory);
  if (!parent) return ::mkdir(directory.c_str(), mode) == 0;

  const std::filesystem::path name = directory.filename();
  if (::mkdirat(parent->opened.get(), name.c_str(), mode) != 0) return false;
  parent->give(FileDescriptor(::openat(parent->opened.get(), name.c_str(), O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)));
  return true;
}

}  // namespace breakwater
