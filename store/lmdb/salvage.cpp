// After a failed write or sync, a marker is left beside the store. The next open copies what the disk really holds.
#include "store/lmdb/salvage.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fmt/format.h>
#include <sys/mman.h>
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <mutex>

#include "store/files/bad_sectors.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/files/new_files.hpp"
#include "store/files/system_errors.hpp"
#include "store/layout.hpp"
#include "store/lmdb/lmdb_check.hpp"
#include "store/lmdb/lmdb_files.hpp"

namespace breakwater {

namespace {

namespace fs = std::filesystem;

// A marker that could not be written yet. The list of them is global, so that it outlives the LmdbDisk.
struct OwedMark {
  FileIdentity data_file;
  std::optional<std::uint64_t> last_good;
};
std::mutex owed_marks_mutex;
std::vector<OwedMark> owed_marks;

std::optional<OwedMark> take_owed_mark(const fs::path& data_file) {
  const std::optional<FileIdentity> file = identity_of(AT_FDCWD, data_file);
  const std::lock_guard lock(owed_marks_mutex);
  const auto found = std::ranges::find_if(
      owed_marks, [&](const OwedMark& mark) { return file && mark.data_file.is_same_file(*file); });
  if (found == owed_marks.end()) return std::nullopt;
  const OwedMark mark = *found;
  owed_marks.erase(found);
  return mark;
}

FileDescriptor open_file(const fs::path& path, int flags) {
  return FileDescriptor(::open(path.c_str(), flags | O_CLOEXEC));
}

StoreError failure(const fs::path& path, const std::string& action, int error) {
  return {.message = fmt::format("{}: {}: {}; {}", path.string(), action, std::strerror(error),
                                 fix_for_errno(error, "check the disk")),
          .is_transient = is_transient_errno(error)};
}

bool has_all_records(int file, std::size_t bytes, std::optional<std::uint64_t> last_good) {
  void* const at = ::mmap(nullptr, bytes, PROT_READ, MAP_SHARED, file, 0);
  if (at == MAP_FAILED) return false;
  const FileCheck check = check_file({static_cast<std::uint8_t*>(at), bytes}, last_good);
  ::munmap(at, bytes);
  return !check.fault &&
         std::ranges::all_of(check.content.tables, [](const auto& table) { return table.damaged == 0; });
}

std::expected<std::size_t, StoreError> copy_file_past_cache(const fs::path& from, const fs::path& to) {
  const FileDescriptor in = open_past_cache(from);
  if (!in.is_open()) return std::unexpected(failure(from, "cannot be read", errno));
  const StoreError no_space = StoreError::transient(
      fmt::format("{}: no space for a sound copy of the store; free space on this disk", to.string()));
  std::error_code is_unknown;
  if (fs::space(from, is_unknown).available < fs::file_size(from, is_unknown)) return std::unexpected(no_space);

  const FileDescriptor out = create_file(to, O_RDWR | O_TRUNC);
  if (!out.is_open()) return std::unexpected(failure(to, "cannot be made", errno));
  const auto copied = copy_sectors(in.get(), out.get(), 0, SIZE_MAX);
  if (!copied)
    return std::unexpected(copied.error() == ENOSPC ? no_space : failure(from, "cannot be copied", copied.error()));
  if (::fsync(out.get()) != 0) return std::unexpected(failure(to, "cannot be synced", errno));
  // An unreadable sector may become readable again. So a copy that lacks a record must not replace the original.
  if (copied->has_bad_sector && !has_all_records(out.get(), copied->bytes, last_good_transaction(from.parent_path())))
    return std::unexpected(failure(from, "is damaged", EIO));
  return copied->bytes;
}

// Syncs the file. Returns false if the kernel reports a failed write, by any process, that nobody has seen yet.
bool syncs(const fs::path& path) {
  const FileDescriptor file = open_file(path, O_RDWR);
  return !file.is_open() || ::fdatasync(file.get()) == 0;
}

}  // namespace

fs::path write_failure_marker(const fs::path& directory) {
  const fs::path whole = (directory / "").parent_path();  // without a trailing slash
  return whole.string() + ".doubtful";
}

// If the marker's content is lost, it names no transaction. That only makes check_file() stricter.
bool mark_write_failure(const fs::path& directory, std::optional<std::uint64_t> last_good) {
  const std::optional<FileIdentity> file = identity_of(AT_FDCWD, directory / kDataFile);
  const bool exists =
      write_mark(write_failure_marker(directory), last_good ? Writer().u64(*last_good).take() : Bytes());
  const int error = errno;
  if (file && (!exists || (last_good && last_good_transaction(directory) != last_good))) {
    const std::lock_guard lock(owed_marks_mutex);
    owed_marks.push_back({*file, last_good});
  }
  errno = error;
  return exists;
}

std::optional<std::uint64_t> last_good_transaction(const fs::path& directory) {
  const FileDescriptor file =
      open_file(write_failure_marker(directory), O_RDONLY | O_NONBLOCK);  // another host's marker may be a pipe
  std::uint64_t number = 0;
  if (!file.is_open() || ::read(file.get(), &number, sizeof number) != sizeof number) return std::nullopt;
  return number;
}

std::expected<std::optional<Salvaged>, StoreError> salvage_if_marked(const fs::path& directory) {
  const fs::path data = directory / kDataFile, fresh = directory / kFreshDataFile,
                 mark = write_failure_marker(directory);
  std::error_code ignored;
  fs::remove(fresh, ignored);  // left by an unfinished copy
  if (!fs::exists(data, ignored)) return std::nullopt;
  if (const auto owed = take_owed_mark(data)) {
    if (!mark_write_failure(directory, owed->last_good)) return std::unexpected(failure(mark, "cannot be made", errno));
    if (owed->last_good && !last_good_transaction(directory))
      return std::unexpected(failure(mark, "cannot be written", ENOSPC));
  }
  if (!fs::exists(mark, ignored)) {
    if (syncs(data)) return std::nullopt;
    if (!mark_write_failure(directory)) return std::unexpected(failure(mark, "cannot be made", errno));
  }
  const auto bytes = copy_file_past_cache(data, fresh);
  if (!bytes) {
    fs::remove(fresh, ignored);  // others may need the space
    return std::unexpected(bytes.error());
  }
  if (const auto renamed = rename_durably(fresh, data); !renamed)
    return std::unexpected(failure(data, "cannot be replaced", renamed.error()));
  return Salvaged{*bytes};
}

void clear_write_failure(const fs::path& directory) {
  std::error_code ignored;
  fs::remove(write_failure_marker(directory), ignored);
  (void)sync_directory(write_failure_marker(directory).parent_path());
}

}  // namespace breakwater
