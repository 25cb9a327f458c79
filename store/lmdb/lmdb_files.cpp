#include "store/lmdb/lmdb_files.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <cerrno>

#include "store/files/durable_file.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/lmdb/lmdb_handles.hpp"

namespace breakwater {

// It asks for no times. After such a question, newer kernels update the inode at the next write.
std::optional<FileIdentity> identity_of(int fd, const std::filesystem::path& path) {
  struct statx file{};
  if (::statx(fd, path.c_str(), AT_EMPTY_PATH, STATX_INO | STATX_SIZE, &file) != 0) return std::nullopt;
  return FileIdentity{std::uint64_t{file.stx_dev_major} << 32 | file.stx_dev_minor, file.stx_ino, file.stx_size};
}

StoreError store_in_use(const std::filesystem::path& directory) {
  return StoreError::transient(fmt::format("{} is in use by another process", directory.string()));
}

// A process that reads locks the byte of lock.mdb whose offset is its pid.
bool is_own_pid_taken(const std::filesystem::path& directory) {
  const FileDescriptor file(::open((directory / kLockFile).c_str(), O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC));
  struct flock byte{F_WRLCK, SEEK_SET, ::getpid(), 1, 0};
  return ::fcntl(file.get(), F_GETLK, &byte) == 0 && byte.l_type != F_UNLCK && byte.l_len != 0;
}

bool may_write_lock_file(const std::filesystem::path& directory) {
  struct stat file{};
  if (::lstat((directory / kLockFile).c_str(), &file) != 0) return errno == ENOENT;  // LMDB makes one
  return S_ISREG(file.st_mode) && file.st_nlink == 1 && file.st_size <= (1 << 20);
}

int create_data_file(const std::filesystem::path& directory) {
  const std::filesystem::path fresh = directory / kFreshDataFile;
  MDB_env* env = nullptr;
  int status = mdb_env_create(&env);
  if (status == 0) status = mdb_env_open(env, fresh.c_str(), MDB_NOSUBDIR | MDB_NOLOCK, 0600);
  if (status == 0) status = mdb_env_sync(env, 1);
  mdb_env_close(env);
  if (status != 0) return status;
  auto synced = rename_durably(fresh, directory / kDataFile);
  if (synced) synced = sync_directory(std::filesystem::absolute(directory).parent_path());  // the directory may be new
  return synced ? 0 : synced.error();
}

std::uint64_t last_transaction(MDB_env* env) {
  MDB_envinfo info;
  mdb_env_info(env, &info);
  return info.me_last_txnid;
}

bool has_stale_lock_file(MDB_env* env) {
  const Transaction next(env, 0);
  return next.status() == 0 && mdb_txn_id(next.get()) != last_transaction(env) + 1;
}

std::optional<StoreError> lmdb_version_error() {
  int major = 0, minor = 0, patch = 0;
  mdb_version(&major, &minor, &patch);
  if (major == 0 && minor == 9) return std::nullopt;
  return StoreError::not_of_the_store(fmt::format(
      "this program has loaded LMDB {}.{}.{}, whose files it cannot read back; install LMDB 0.9, or name its "
      "directory in LD_LIBRARY_PATH",
      major, minor, patch));
}

std::optional<StoreError> sparse_file_error(const std::filesystem::path& data_file) {
  // A copy may be sparse, and some file systems compress data. Some count new blocks only after a delay.
  constexpr std::uint64_t kMaxPacked = 64, kNotCountedYet = std::uint64_t{1} << 30;
  struct stat file{};
  if (::stat(data_file.c_str(), &file) != 0) return std::nullopt;
  const std::uint64_t length = static_cast<std::uint64_t>(file.st_size);
  const std::uint64_t taken = static_cast<std::uint64_t>(file.st_blocks) * 512;
  if (length <= kMaxPacked * taken + kNotCountedYet) return std::nullopt;
  return StoreError{fmt::format("{} is {} MiB long, but only {} KiB of it are on disk: no replica writes such a file",
                                data_file.string(), length >> 20, taken >> 10)};
}

}  // namespace breakwater
