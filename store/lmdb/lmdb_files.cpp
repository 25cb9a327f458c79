#include "store/lmdb/lmdb_files.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <cerrno>

#include "store/files/descriptor.hpp"
#include "store/files/durable_file.hpp"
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
  const Descriptor file(::open((directory / "lock.mdb").c_str(), O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC));
  struct flock byte{F_WRLCK, SEEK_SET, ::getpid(), 1, 0};
  return ::fcntl(file.get(), F_GETLK, &byte) == 0 && byte.l_type != F_UNLCK && byte.l_len != 0;
}

bool may_write_lock_file(const std::filesystem::path& directory) {
  struct stat file{};
  if (::lstat((directory / "lock.mdb").c_str(), &file) != 0) return errno == ENOENT;  // LMDB makes one
  return S_ISREG(file.st_mode) && file.st_nlink == 1 && file.st_size <= (1 << 20);
}

int create_data_file(const std::filesystem::path& directory) {
  const std::filesystem::path fresh = directory / "data.mdb.fresh";
  MDB_env* env = nullptr;
  int status = mdb_env_create(&env);
  if (status == 0) status = mdb_env_open(env, fresh.c_str(), MDB_NOSUBDIR | MDB_NOLOCK, 0600);
  if (status == 0) status = mdb_env_sync(env, 1);
  mdb_env_close(env);
  if (status != 0) return status;
  auto synced = rename_durably(fresh, directory / "data.mdb");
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

}  // namespace breakwater
