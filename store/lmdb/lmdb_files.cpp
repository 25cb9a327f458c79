#include "store/lmdb/lmdb_files.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstring>

#include "store/files/durable_file.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/files/new_files.hpp"
#include "store/files/system_errors.hpp"
#include "store/lmdb/lmdb_handles.hpp"

namespace breakwater {

// It does not ask for the file's times: once they were read, newer kernels update the inode at the next write.
std::optional<FileIdentity> identity_of(int fd, const std::filesystem::path& path) {
  struct statx file{};
  if (::statx(fd, path.c_str(), AT_EMPTY_PATH, STATX_INO | STATX_SIZE, &file) != 0) return std::nullopt;
  return FileIdentity{std::uint64_t{file.stx_dev_major} << 32 | file.stx_dev_minor, file.stx_ino, file.stx_size};
}

StoreError store_in_use(const std::filesystem::path& directory) {
  return StoreError::transient(fmt::format("{} is in use by another process", directory.string()));
}

StoreError failed_call(const std::filesystem::path& path, std::string_view action) {
  const int error = errno;
  return {.message =
              fmt::format("{}: cannot {}: {}; {}", path.string(), action, std::strerror(error), fix_for_errno(error)),
          .no_space = is_no_space_errno(error),
          .store_is_sound = error != EIO,
          .is_transient = is_transient_errno(error)};
}

// LMDB wants its data file and its lock file in one directory. So we give it a temporary directory with a link to each.
int open_with_private_lock_file(MDB_env* env, const std::filesystem::path& directory) {
  const FileDescriptor store(::open(directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!store.is_open()) return errno;
  const FileDescriptor memory(::memfd_create(kLockFile, MFD_CLOEXEC));
  if (!memory.is_open()) return errno;
  const auto path_of = [](const FileDescriptor& file) { return fmt::format("/proc/self/fd/{}", file.get()); };
  const bool has_proc = ::access(path_of(memory).c_str(), F_OK) == 0;  // without /proc, LMDB makes its own lock file
  const auto data = (has_proc ? std::filesystem::path(path_of(store)) : absolute(directory)) / kDataFile;

  std::error_code error, ignored;
  for (const char* const parent : {"/dev/shm", "/tmp", directory.c_str()}) {
    std::string name = fmt::format("{}/breakwater-links-XXXXXX", parent);
    if (::mkdtemp(name.data()) == nullptr) {
      error.assign(errno, std::generic_category());
      continue;
    }
    const std::filesystem::path links = name;
    create_symlink(data, links / kDataFile, error);
    if (!error && has_proc) create_symlink(path_of(memory), links / kLockFile, error);
    // Default durability. NOTLS: read transactions belong to their object, not to the thread.
    const int status = error ? 0 : mdb_env_open(env, links.c_str(), MDB_NOTLS, 0600);
    for (const auto& made : {links / kDataFile, links / kLockFile, links}) remove(made, ignored);
    if (!error) return status;
  }
  return error.value();
}

int create_data_file(const std::filesystem::path& directory) {
  const std::filesystem::path fresh = directory / kFreshDataFile;
  if (!create_empty_file(fresh)) return errno;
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

std::uint64_t last_transaction(MDB_env* env) { return map_info(env).me_last_txnid; }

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
