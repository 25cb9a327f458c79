#include "node/os/replica_lock.hpp"

#include <fcntl.h>
#include <sys/file.h>

#include <string>

#include "store/files/new_files.hpp"

namespace breakwater {

namespace {

int open_data_dir(const std::filesystem::path& path) {
  return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

struct flock whole_file_lock() {
  struct flock lock{};
  lock.l_type = F_WRLCK;
  return lock;
}

}  // namespace

ReplicaLock::ReplicaLock(const std::filesystem::path& data_dir)
    : pid_path_(data_dir / "pid"), directory_(open_data_dir(data_dir)) {
  if (directory_.is_open()) return;
  throw std::filesystem::filesystem_error("cannot open", data_dir, std::error_code(errno, std::generic_category()));
}

// Locks the directory with flock(2), and the pid file with fcntl(2), which can name its holder. An fcntl lock ends when
// the process closes any descriptor of its file, so it is not fit for the directory.
bool ReplicaLock::take() {
  if (::flock(directory_.get(), LOCK_EX | LOCK_NB) != 0) return false;
  ::unlinkat(directory_.get(), "pid", 0);
  pid_file_.emplace(create_file(pid_path_, O_WRONLY | O_EXCL, 0644));
  const std::string text = std::to_string(::getpid()) + "\n";
  const struct flock lock = whole_file_lock();
  if (::write(pid_file_->get(), text.data(), text.size()) < 0 || ::fcntl(pid_file_->get(), F_SETLK, &lock) != 0) {
    remove_pid_file();
    pid_file_->close();
  }
  return true;
}

void ReplicaLock::remove_pid_file() const {
  if (has_pid_file()) ::unlinkat(directory_.get(), "pid", 0);
}

bool is_locked(const std::filesystem::path& data_dir) {
  const FileDescriptor directory(open_data_dir(data_dir));
  return directory.is_open() && ::flock(directory.get(), LOCK_SH | LOCK_NB) != 0;
}

std::optional<pid_t> lock_holder(const std::filesystem::path& data_dir) {
  const FileDescriptor file(::open((data_dir / "pid").c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct flock lock = whole_file_lock();
  if (::fcntl(file.get(), F_GETLK, &lock) != 0 || lock.l_type == F_UNLCK || lock.l_pid <= 0) return std::nullopt;
  return lock.l_pid;
}

}  // namespace breakwater
