#include "store/lmdb/salvage.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fmt/format.h>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <memory>

#include "store/files/durable_file.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/files/system_errors.hpp"
#include "store/layout.hpp"

namespace breakwater {

namespace {

namespace fs = std::filesystem;
constexpr std::size_t kBlock = std::size_t{1} << 20;
constexpr std::size_t kAlignment = 4096;

FileDescriptor open_file(const fs::path& path, int flags) {
  return FileDescriptor(::open(path.c_str(), flags | O_CLOEXEC, 0600));
}

StoreError failure(const fs::path& path, const std::string& action, int error) {
  return {.message = fmt::format("{}: {}: {}; {}", path.string(), action, std::strerror(error),
                                 fix_for_errno(error, "check the disk")),
          .is_transient = is_transient_errno(error)};
}

// Bypasses the page cache if the file system supports that. Otherwise it asks the cache to drop the file, which works
// for pages that no process has mapped.
FileDescriptor open_past_cache(const fs::path& path) {
  auto direct = open_file(path, O_RDONLY | O_DIRECT);
  if (direct.is_open()) return direct;
  auto file = open_file(path, O_RDONLY);
  if (file.is_open()) (void)::posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);
  return file;
}

std::expected<std::size_t, StoreError> copy_file_past_cache(const fs::path& from, const fs::path& to) {
  const FileDescriptor in = open_past_cache(from);
  if (!in.is_open()) return std::unexpected(failure(from, "cannot be read", errno));
  const FileDescriptor out = open_file(to, O_WRONLY | O_CREAT | O_TRUNC);
  if (!out.is_open()) return std::unexpected(failure(to, "cannot be made", errno));
  const std::unique_ptr<void, decltype(&std::free)> block(std::aligned_alloc(kAlignment, kBlock), &std::free);
  std::size_t done = 0;
  for (;;) {
    const ssize_t got = ::pread(in.get(), block.get(), kBlock, static_cast<off_t>(done));
    if (got < 0) return std::unexpected(failure(from, "cannot be read", errno));
    if (got == 0) break;
    const ssize_t written = ::pwrite(out.get(), block.get(), static_cast<std::size_t>(got), static_cast<off_t>(done));
    if (written < 0 && errno != ENOSPC && errno != EDQUOT)
      return std::unexpected(failure(to, "cannot be written", errno));
    if (written != got) {
      return std::unexpected(StoreError::transient(
          fmt::format("{}: no space for a sound copy of the store; free space on this disk", to.string())));
    }
    done += static_cast<std::size_t>(got);
  }
  if (::fsync(out.get()) != 0) return std::unexpected(failure(to, "cannot be synced", errno));
  return done;
}

// Returns false if a write by any process has failed, and this process is the first to learn of it.
bool syncs(const fs::path& path) {
  const FileDescriptor file = open_file(path, O_RDWR);
  return !file.is_open() || ::fdatasync(file.get()) == 0;
}

}  // namespace

fs::path write_failure_marker(const fs::path& directory) {
  const fs::path whole = (directory / "").parent_path();  // without a trailing slash
  return whole.string() + ".doubtful";
}

// If the content is lost, the mark names no transaction. That only makes the check stricter.
bool mark_write_failure(const fs::path& directory, std::optional<std::uint64_t> last_good) {
  return write_mark(write_failure_marker(directory), last_good ? Writer().u64(*last_good).take() : Bytes());
}

std::optional<std::uint64_t> last_good_transaction(const fs::path& directory) {
  const FileDescriptor file =
      open_file(write_failure_marker(directory), O_RDONLY | O_NONBLOCK);  // a foreign store's mark may be a pipe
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
