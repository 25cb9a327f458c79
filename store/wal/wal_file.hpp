// The file of the write-ahead log: one record for each transaction, in checksummed sectors. Damage is never mistaken
// for a write that a crash has torn.
//
// A starting replica must drop a record that a power loss has torn. It must never drop a synced record, because that
// would forget a vote. One checksum for each record cannot tell the two apart, so each sector of 512 bytes has its own.
// We assume, as LMDB does, that a disk writes a sector wholly or not at all.
//
// 1. A sector is intact if its checksum matches. The checksum covers the log's key, the sector's place, its generation,
//    the place and length of its record, and its data. A new log is filled with intact sectors and synced before a
//    manifest names it.
// 2. So after a power loss, each sector is still intact, with its old content or its new one. Zeros and garbage are
//    always damage.
// 3. A record takes whole blocks of 4 KiB, and a generation puts only one record into a block. A restart never
//    continues a generation.
// 4. So every sector of a synced record has the current generation. An intact sector of an older generation proves that
//    the record at its place was never synced, and that nothing was sent that depends on it.
// 5. The replica ends the log only on that proof, or at the end of the half. Damage cannot forge the proof, except by
//    guessing 64 bits. If a record has a damaged sector and no such proof, the replica refuses to start.
// 6. A record is written only after the one before it is synced. So a later record after the end, or a later generation
//    anywhere, shows that the disk has lost a synced write. The replica refuses to start then, too. A log's generations
//    count on from the store's transactions, so this also holds if LMDB has lost the manifest.
// 7. The manifest counts the blocks of the generation before. If the last of them was never written, and the present
//    generation is empty, the log may be an old copy, and the replica refuses to start.
// 8. If a record lacks a sector that has only one wrong bit, its checksum tells which. That takes 4,096 guesses, so
//    other damage passes with a chance of 2^-52.
#pragma once

#include <filesystem>

#include "store/disk.hpp"
#include "store/files/file_descriptor.hpp"
#include "store/layout.hpp"
#include "store/volume.hpp"

namespace breakwater {

// Where a record begins. Each flush starts a generation, from 1 on. Generations alternate between the file's halves.
struct WalPosition {
  std::uint64_t generation = 0;
  std::uint32_t block = 0;  // within the generation's half
  auto operator<=>(const WalPosition&) const = default;
};

// One thread. It bypasses the page cache where the file system allows that. An error has `store_is_sound` unless the
// file is missing or damaged, and `no_space` if the disk is full.
//
// A sector: checksum u64 | its record's generation u64, first block u32 and length in bytes u32 | a part of the record.
class WalFile {
 public:
  static constexpr std::size_t kSectorBytes = 512, kBlockBytes = 4096;
  static constexpr std::size_t kFileBytes = 2 * kBlockBytes * Volume::kLogBlocks;

  // Replaces the directory's log by an empty one, and syncs both. After an error, no log is left.
  static std::expected<WalFile, StoreError> create(const std::filesystem::path& directory, const ShortHashKey& key,
                                                   const Volume& volume);
  static std::expected<WalFile, StoreError> open(const std::filesystem::path& directory, const ShortHashKey& key,
                                                 OpenMode mode, const Volume& volume = {});
  // Returns the last generation that has a record, or 0. It needs no key, so it reads a log that nothing names.
  static std::expected<std::uint64_t, StoreError> newest_generation(const std::filesystem::path& directory,
                                                                    const Volume& volume);
  // Returns where the next record begins, after one of `bytes` at `at`; nothing if that one does not fit into its half.
  std::optional<WalPosition> after(WalPosition at, std::size_t bytes) const;

  // Writes a record that fits and is not empty, and syncs it. After an error, any part of it may be written.
  std::expected<void, StoreError> write(WalPosition at, ByteView record);
  // Returns nothing if the file proves that no record was ever synced at this position.
  std::expected<std::optional<Bytes>, StoreError> read(WalPosition at) const;
  bool has_flipped_bit() const { return corrections_ > 0; }  // read() has tried to correct a sector
  // Whether an intact sector proves that no record of this generation has reached this block.
  bool was_never_written(WalPosition at) const;
  // Reads the whole file, and fails if a record begins after `end`.
  std::expected<void, StoreError> check_nothing_follows(WalPosition end) const;
  StoreError damage(WalPosition at, std::string_view what) const;
  int descriptor() const { return file_.get(); }

 private:
  struct alignas(kBlockBytes) Block {
    std::array<std::uint8_t, kBlockBytes> bytes;
  };
  struct Sector;
  WalFile(const std::filesystem::path& directory, const ShortHashKey& key, int flags, const Volume& volume);
  std::size_t file_bytes() const { return 2 * blocks_per_half_ * kBlockBytes; }
  std::size_t offset_of(WalPosition at) const;
  bool is_intact(ByteView sector, std::size_t offset) const;
  bool correct(std::span<std::uint8_t> sector, std::size_t offset) const;
  std::uint64_t checksum_of(ByteView sector, std::size_t offset) const;
  bool write_blocks(std::size_t offset, std::size_t count, WalPosition at, ByteView record);
  using SectorVisitor = std::function<void(std::span<std::uint8_t> sector, std::size_t offset)>;
  std::expected<void, StoreError> read_blocks(std::size_t offset, std::size_t count, const SectorVisitor& visit) const;

  std::filesystem::path path_;
  ShortHashKey key_;
  FileDescriptor file_;
  std::size_t blocks_per_half_;
  mutable std::size_t corrections_ = 0;
};

}  // namespace breakwater
