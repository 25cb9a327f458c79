#include "store/wal/wal_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>

#include "store/files/bad_sectors.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/system_errors.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kSectorDataBytes = WalFile::kSectorBytes - 24;
constexpr std::size_t kBlockDataBytes = WalFile::kBlockBytes / WalFile::kSectorBytes * kSectorDataBytes;
constexpr std::size_t kBlocksPerPiece = 256;  // when the whole file is written or read

std::size_t blocks_for(std::size_t bytes) { return (bytes + kBlockDataBytes - 1) / kBlockDataBytes; }

std::size_t offset_of(WalPosition at) {
  return (at.generation % 2 * WalFile::kBlocksPerHalf + at.block) * WalFile::kBlockBytes;
}

// Some file systems accept O_DIRECT, but then refuse our alignment. Returns whether to try again without it.
bool leaves_direct_io(int file, int error) {
  return error == EINVAL && (::fcntl(file, F_GETFL) & O_DIRECT) != 0 && ::fcntl(file, F_SETFL, 0) == 0;
}

// These two return false, and set errno, if they fail.

bool write_at(int file, ByteView bytes, std::size_t offset) {
  for (std::size_t done = 0; done < bytes.size();) {
    const ssize_t count = ::pwrite(file, bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
    if (count == 0) errno = EIO;
    if (count > 0) done += static_cast<std::size_t>(count);
    else if (errno != EINTR && !leaves_direct_io(file, errno)) return false;
  }
  return true;
}

// An unreadable sector is not an error here. It reads as damaged, like a sector with a wrong checksum.
bool read_at(int file, std::span<std::uint8_t> bytes, std::size_t offset) {
  auto read = read_sectors(file, bytes, offset);
  if (!read && leaves_direct_io(file, read.error())) read = read_sectors(file, bytes, offset);
  if (read && read->bytes == bytes.size()) return true;
  errno = read ? EIO : read.error();
  return false;
}

}  // namespace

struct WalFile::Sector {
  WalPosition record;
  std::size_t record_bytes;
  ByteView data;
};

// With O_NONBLOCK, a pipe in a foreign store cannot make us wait.
WalFile::WalFile(const std::filesystem::path& directory, const ShortHashKey& key, int flags)
    : path_(directory / kWalFile), key_(key), file_(::open(path_.c_str(), flags | O_CLOEXEC | O_NONBLOCK, 0600)) {
  if (file_.is_open()) ::fcntl(file_.get(), F_SETFL, O_DIRECT);
}

std::expected<WalFile, StoreError> WalFile::create(const std::filesystem::path& directory, const ShortHashKey& key) {
  ::unlink((directory / kWalFile).c_str());
  WalFile log(directory, key, O_RDWR | O_CREAT | O_EXCL);
  bool is_good = log.file_.is_open();
  for (std::size_t offset = 0; is_good && offset < kFileBytes; offset += kBlocksPerPiece * kBlockBytes)
    is_good = log.write_blocks(offset, kBlocksPerPiece, {}, {});
  if (is_good && ::fsync(log.descriptor()) == 0 && sync_directory(directory)) return log;
  StoreError error = log.failed_call("create it");
  ::unlink(log.path_.c_str());
  return std::unexpected(std::move(error));
}

std::expected<WalFile, StoreError> WalFile::open(const std::filesystem::path& directory, const ShortHashKey& key,
                                                 OpenMode mode) {
  WalFile log(directory, key, mode == OpenMode::read_write ? O_RDWR : O_RDONLY);
  if (!log.file_.is_open() && errno != ENOENT) return std::unexpected(log.failed_call("open it"));
  struct stat file{};
  if (::fstat(log.descriptor(), &file) == 0 && S_ISREG(file.st_mode) && file.st_size == kFileBytes) return log;
  return std::unexpected(StoreError{fmt::format("the write-ahead log {} {}", log.path_.string(),
                                                log.file_.is_open() ? "has a wrong size" : "is missing")});
}

std::optional<WalPosition> WalFile::after(WalPosition at, std::size_t bytes) {
  const std::size_t next = at.block + blocks_for(bytes);
  if (next > kBlocksPerHalf) return std::nullopt;
  return WalPosition{at.generation, static_cast<std::uint32_t>(next)};
}

std::expected<void, StoreError> WalFile::write(WalPosition at, ByteView record) {
  if (write_blocks(offset_of(at), blocks_for(record.size()), at, record) && ::fdatasync(descriptor()) == 0) return {};
  StoreError error = failed_call("write a transaction");
  error.store_is_sound = false;
  return std::unexpected(std::move(error));
}

std::expected<std::optional<Bytes>, StoreError> WalFile::read(WalPosition at) const {
  if (at.block >= kBlocksPerHalf) return std::nullopt;
  Bytes record;
  std::size_t length = 0;
  bool is_torn = false;
  const auto collect = [&](const Sector& sector) {
    is_torn |= sector.record.generation < at.generation;
    if (sector.record != at) return;
    if (record.empty()) length = sector.record_bytes;
    record.insert(record.end(), sector.data.begin(), sector.data.end());
  };
  auto done = read_blocks(offset_of(at), 1, collect);
  if (done && !is_torn && blocks_for(length) > 1 && after(at, length))
    done = read_blocks(offset_of(at) + kBlockBytes, blocks_for(length) - 1, collect);
  if (!done) return std::unexpected(done.error());
  if (is_torn) return std::nullopt;
  if (length == 0 || record.size() != blocks_for(length) * kBlockDataBytes)
    return std::unexpected(damage(at, "is damaged, or belongs to another copy of the store"));
  record.resize(length);
  return record;
}

std::expected<void, StoreError> WalFile::check_nothing_follows(WalPosition end) const {
  WalPosition last;
  for (std::size_t offset = 0; offset < kFileBytes; offset += kBlocksPerPiece * kBlockBytes) {
    auto done = read_blocks(offset, kBlocksPerPiece, [&](const Sector& s) { last = std::max(last, s.record); });
    if (!done) return done;
  }
  if (last <= end) return {};
  return std::unexpected(damage(last, "follows a transaction that the store has lost"));
}

// Two sectors must name the same generation, so that garbage does not count.
std::uint64_t WalFile::newest_generation(const std::filesystem::path& directory) {
  const WalFile log(directory, {}, O_RDONLY);
  std::uint64_t newest = 0;
  for (const std::size_t offset : {std::size_t{0}, kFileBytes / 2}) {
    Block block{};
    const auto generation_at = [&](std::size_t at) { return Reader(ByteView(block.bytes).subspan(at + 8)).u64(); };
    if (read_at(log.descriptor(), block.bytes, offset) && generation_at(0) == generation_at(kSectorBytes))
      newest = std::max(newest, generation_at(0));
  }
  return newest;
}

// The checksum covers the sector's offset, so that a write that went to the wrong place counts as damage.
std::uint64_t WalFile::checksum_of(ByteView sector, std::size_t offset) const {
  ShortHashKey key = key_;
  for (std::size_t i = 0; i < sizeof offset; ++i) key.bytes[i] ^= static_cast<std::uint8_t>(offset >> (8 * i));
  return short_hash(key, sector.subspan(sizeof(std::uint64_t)));
}

bool WalFile::write_blocks(std::size_t offset, std::size_t count, WalPosition at, ByteView record) {
  std::vector<Block> blocks(count);
  const std::span bytes(reinterpret_cast<std::uint8_t*>(blocks.data()), count * kBlockBytes);
  Writer header;
  header.u64(0).u64(at.generation).u32(at.block).u32(static_cast<std::uint32_t>(record.size()));
  for (std::size_t done = 0; done < bytes.size(); done += kSectorBytes) {
    const auto sector = bytes.subspan(done, kSectorBytes);
    const ByteView data = record.first(std::min(record.size(), kSectorDataBytes));
    record = record.subspan(data.size());
    std::copy(data.begin(), data.end(), std::ranges::copy(header.bytes(), sector.begin()).out);
    std::ranges::copy(Writer().u64(checksum_of(sector, offset + done)).bytes(), sector.begin());
  }
  return write_at(descriptor(), bytes, offset);
}

std::expected<void, StoreError> WalFile::read_blocks(std::size_t offset, std::size_t count,
                                                     const std::function<void(const Sector&)>& visit_intact) const {
  std::vector<Block> blocks(count);
  const std::span bytes(reinterpret_cast<std::uint8_t*>(blocks.data()), count * kBlockBytes);
  if (!read_at(descriptor(), bytes, offset)) return std::unexpected(failed_call("read it"));
  for (std::size_t done = 0; done < bytes.size(); done += kSectorBytes) {
    const ByteView sector = bytes.subspan(done, kSectorBytes);
    Reader in(sector);
    if (in.u64() == checksum_of(sector, offset + done))
      visit_intact({{in.u64(), in.u32()}, in.u32(), in.raw(kSectorDataBytes)});
  }
  return {};
}

StoreError WalFile::damage(WalPosition at, std::string_view what) const {
  return {fmt::format("the record at byte {} of the write-ahead log {} {}", offset_of(at), path_.string(), what)};
}

StoreError WalFile::failed_call(std::string_view action) const {
  const int error = errno;
  return {.message =
              fmt::format("{}: cannot {}: {}; {}", path_.string(), action, std::strerror(error), fix_for_errno(error)),
          .no_space = is_no_space_errno(error),
          .store_is_sound = error != EIO,
          .is_transient = is_transient_errno(error)};
}

}  // namespace breakwater
