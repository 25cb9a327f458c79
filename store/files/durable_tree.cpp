#include "store/files/durable_tree.hpp"

#include <fcntl.h>

#include "store/files/file_descriptor.hpp"
#include "store/files/new_files.hpp"

namespace breakwater {

namespace {

// Syncs `path`, or all file systems if we may not open it for reading. It ignores a file system that cannot sync.
void sync_or_throw(const std::filesystem::path& path) {
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (file.is_open() && (::fsync(file.get()) == 0 || errno == EINVAL)) return;
  if (errno == EACCES) return ::sync();
  throw std::filesystem::filesystem_error("cannot sync", path, std::error_code(errno, std::generic_category()));
}

void sync_name_of(const std::filesystem::path& path) {
  sync_or_throw(is_directory(path) ? path / ".." : path.parent_path() / ".");
}

// Returns false if something has that name already.
bool make_missing_directory(const std::filesystem::path& directory, std::filesystem::perms permissions) {
  if (make_directory(directory, static_cast<mode_t>(permissions))) return true;
  if (errno == EEXIST) return false;
  throw std::filesystem::filesystem_error("cannot create directory", directory, {errno, std::generic_category()});
}

}  // namespace

bool create_directories_durably(const std::filesystem::path& directory) {
  std::filesystem::path reached;
  bool is_new = false;
  for (const std::filesystem::path& name : directory) {
    if (name.empty() || name == ".") continue;
    reached /= name;
    is_new = !exists(reached) && make_missing_directory(reached, std::filesystem::perms::all);
    if (is_new) sync_name_of(reached);
  }
  return create_directories(directory) || is_new;  // create_directories() throws if a file has that name
}

bool create_directories_durably(const std::filesystem::path& directory, std::error_code& error) try {
  error.clear();
  return create_directories_durably(directory);
} catch (const std::filesystem::filesystem_error& failure) {
  error = failure.code();
  return false;
}

void copy_durably(const std::filesystem::path& from, const std::filesystem::path& to) {
  if (is_directory(from)) {
    make_missing_directory(to, status(from).permissions());
    for (const std::filesystem::path& entry : std::filesystem::directory_iterator(from))
      copy_durably(entry, to / entry.filename());
  } else if (!exists(to)) {
    const std::filesystem::path part = to.parent_path() / (".part-" + std::to_string(::getpid()));
    remove(part);
    try {
      create_empty_file(part);
      copy_file(from, part, std::filesystem::copy_options::overwrite_existing);
      sync_or_throw(part);
      rename(part, to);
    } catch (const std::filesystem::filesystem_error&) {
      ::unlink(part.c_str());
      throw;
    }
  }
  sync_name_of(to);
}

void remove_durably(const std::filesystem::path& path) {
  if (remove(path)) sync_name_of(path);
}

void sync_tree(const std::filesystem::path& path) {
  const auto is_on_disk = [](std::filesystem::file_status kind) { return is_regular_file(kind) || is_directory(kind); };
  if (!is_on_disk(status(path))) return;
  if (is_directory(path)) {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(path)) {
      if (is_on_disk(entry.symlink_status())) sync_or_throw(entry);
    }
  }
  sync_or_throw(path);
  sync_name_of(path);
}

}  // namespace breakwater
