#include "store/wal/wal_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>

#include "core/mutant.hpp"
#include "store/files/bad_sectors.hpp"
#include "store/files/durable_file.hpp"
#include "store/files/new_files.hpp"
#include "store/lmdb/lmdb_files.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kSectorDataBytes = WalFile::kSectorBytes - 24;
constexpr std::size_t kBlockDataBytes = WalFile::kBlockBytes / WalFile::kSectorBytes * kSectorDataBytes;
constexpr std::size_t kBlocksPerPiece = 256;  // when the whole file is written or read

std::size_t blocks_for(std::size_t bytes) { return (bytes + kBlockDataBytes - 1) / kBlockDataBytes; }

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

  static Sector of(ByteView bytes) {
    Reader in(bytes.subspan(sizeof(std::uint64_t)));
    return {{in.u64(), in.u32()}, in.u32(), in.raw(kSectorDataBytes)};
  }
};

// With O_NONBLOCK, a pipe in a foreign store cannot make us wait.
WalFile::WalFile(const std::filesystem::path& directory, const ShortHashKey& key, int flags, const Volume& volume)
    : path_(directory / kWalFile),
      key_(key),
      file_((flags & O_CREAT) != 0 ? create_file(path_, flags)
                                   : FileDescriptor(::open(path_.c_str(), flags | O_CLOEXEC | O_NONBLOCK))),
      blocks_per_half_(volume.log_blocks) {
  if (file_.is_open()) ::fcntl(file_.get(), F_SETFL, O_DIRECT);
}

std::expected<WalFile, StoreError> WalFile::create(const std::filesystem::path& directory, const ShortHashKey& key,
                                                   const Volume& volume) {
  ::unlink((directory / kWalFile).c_str());
  WalFile log(directory, key, O_RDWR | O_CREAT | O_EXCL, volume);
  bool is_good = log.file_.is_open();
  for (std::size_t offset = 0; is_good && offset < log.file_bytes(); offset += kBlocksPerPiece * kBlockBytes)
    is_good = log.write_blocks(offset, std::min(kBlocksPerPiece, (log.file_bytes() - offset) / kBlockBytes), {}, {});
  if (is_good && ::fsync(log.descriptor()) == 0 && sync_directory(directory)) return log;
  StoreError error = failed_call(log.path_, "create it");
  ::unlink(log.path_.c_str());
  return std::unexpected(std::move(error));
}

std::expected<WalFile, StoreError> WalFile::open(const std::filesystem::path& directory, const ShortHashKey& key,
                                                 OpenMode mode, const Volume& volume) {
  WalFile log(directory, key, mode == OpenMode::read_write ? O_RDWR : O_RDONLY, volume);
  if (!log.file_.is_open() && errno != ENOENT) return std::unexpected(failed_call(log.path_, "open it"));
  struct stat file{};
  if (::fstat(log.descriptor(), &file) == 0 && S_ISREG(file.st_mode) && std::cmp_equal(file.st_size, log.file_bytes()))
    return log;
  return std::unexpected(StoreError{fmt::format("the write-ahead log {} {}", log.path_.string(),
                                                log.file_.is_open() ? "has a wrong size" : "is missing")});
}

std::size_t WalFile::offset_of(WalPosition at) const {
  return (at.generation % 2 * blocks_per_half_ + at.block) * kBlockBytes;
}

std::optional<WalPosition> WalFile::after(WalPosition at, std::size_t bytes) const {
  const std::size_t next = at.block + blocks_for(bytes);
  if (next > blocks_per_half_) return std::nullopt;
  return WalPosition{at.generation, static_cast<std::uint32_t>(next)};
}

std::expected<void, StoreError> WalFile::write(WalPosition at, ByteView record) {
  if (write_blocks(offset_of(at), blocks_for(record.size()), at, record) && ::fdatasync(descriptor()) == 0) return {};
  StoreError error = failed_call(path_, "write a transaction");
  error.store_is_sound = false;
  return std::unexpected(std::move(error));
}

std::expected<std::optional<Bytes>, StoreError> WalFile::read(WalPosition at) const {
  if (at.block >= blocks_per_half_) return std::nullopt;
  for (const bool corrects : {false, true}) {
    Bytes record;
    std::size_t length = 0;
    bool is_torn = false;
    const auto collect = [&](std::span<std::uint8_t> bytes, std::size_t offset) {
      if (!is_intact(bytes, offset) && !(corrects && correct(bytes, offset))) return;
      const Sector sector = Sector::of(bytes);
      is_torn |= sector.record.generation < at.generation;
      if (sector.record != at) return;
      if (record.empty()) length = sector.record_bytes;
      record.append_range(sector.data);
    };
    auto done = read_blocks(offset_of(at), 1, collect);
    if (done && !is_torn && blocks_for(length) > 1 && after(at, length))
      done = read_blocks(offset_of(at) + kBlockBytes, blocks_for(length) - 1, collect);
    if (!done) return std::unexpected(done.error());
    if (is_torn) return std::nullopt;
    if (length == 0 || record.size() != blocks_for(length) * kBlockDataBytes) continue;
    record.resize(length);
    return record;
  }
  return std::unexpected(damage(at, "is damaged, or belongs to another copy of the store"));
}

bool WalFile::was_never_written(WalPosition at) const {
  bool is_older = false;
  std::ignore = read_blocks(offset_of(at), 1, [&](ByteView sector, std::size_t offset) {
    is_older |= Sector::of(sector).record.generation < at.generation && is_intact(sector, offset);
  });
  return is_older;
}

std::expected<void, StoreError> WalFile::check_nothing_follows(WalPosition end) const {
  WalPosition last = end;
  const auto done = read_blocks(0, 2 * blocks_per_half_, [&](ByteView sector, std::size_t offset) {
    if (const WalPosition at = Sector::of(sector).record; at > last && is_intact(sector, offset)) last = at;
  });
  if (!done || last == end) return done;
  return std::unexpected(damage(last, "follows a transaction that the store has lost"));
}

// So that garbage does not count, two sectors in a row must name the same record, and that record must cover them.
std::expected<std::uint64_t, StoreError> WalFile::newest_generation(const std::filesystem::path& directory,
                                                                    const Volume& volume) {
  const WalFile log(directory, {}, O_RDONLY, volume);
  struct stat file{};
  if (!log.file_.is_open() && errno != ENOENT) return std::unexpected(failed_call(log.path_, "open it"));
  if (::fstat(log.descriptor(), &file) != 0) return 0;
  std::uint64_t newest = 0;
  WalPosition previous;
  const auto note = [&](ByteView bytes, std::size_t offset) {
    const auto [at, length, data] = Sector::of(bytes);
    const bool is_covered = log.after(at, length) && offset - log.offset_of(at) < blocks_for(length) * kBlockBytes;
    if (std::exchange(previous, at) == at && (is_covered || mutant(Mutant::garbage_is_a_log)))
      newest = std::max(newest, at.generation);
  };
  const std::size_t blocks = std::min<std::size_t>(file.st_size, log.file_bytes()) / kBlockBytes;
  return log.read_blocks(0, blocks, note).transform([&] { return newest; });
}

bool WalFile::is_intact(ByteView sector, std::size_t offset) const {
  return Reader(sector).u64() == checksum_of(sector, offset);
}

// A sector takes milliseconds, so a log that is foreign or ruined gets only a few tries.
bool WalFile::correct(std::span<std::uint8_t> sector, std::size_t offset) const {
  constexpr std::size_t kMaxCorrections = 16;
  if (++corrections_ > kMaxCorrections) return false;
  for (std::size_t bit = 0; bit < 8 * sector.size(); ++bit) {
    const auto mask = static_cast<std::uint8_t>(1u << bit % 8);
    sector[bit / 8] ^= mask;
    if (is_intact(sector, offset)) return true;
    sector[bit / 8] ^= mask;
  }
  return false;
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
                                                     const SectorVisitor& visit) const {
  std::vector<Block> blocks(std::min(count, kBlocksPerPiece));
  for (const std::size_t end = offset + count * kBlockBytes; offset < end; offset += blocks.size() * kBlockBytes) {
    const std::span bytes(reinterpret_cast<std::uint8_t*>(blocks.data()),
                          std::min(blocks.size() * kBlockBytes, end - offset));
    if (!read_at(descriptor(), bytes, offset)) return std::unexpected(failed_call(path_, "read it"));
    for (std::size_t done = 0; done < bytes.size(); done += kSectorBytes)
      visit(bytes.subspan(done, kSectorBytes), offset + done);
  }
  return {};
}

StoreError WalFile::damage(WalPosition at, std::string_view what) const {
  return {fmt::format("the record at byte {} of the write-ahead log {} {}", offset_of(at), path_.string(), what)};
}

}  // namespace breakwater
