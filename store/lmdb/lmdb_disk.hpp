// LMDB behind the Disk interface. A replica's store also has a write-ahead log, so open that as a WalDisk.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>

#include "store/disk.hpp"
#include "store/lmdb/salvage.hpp"

namespace breakwater {

struct StoreSize {
  std::size_t initial_map_bytes = std::size_t{1} << 30;
  std::size_t max_map_bytes = std::size_t{1} << 40;
};

// Use one environment per process and directory, and never across fork. Durability is LMDB's default (synced): no
// NOSYNC, MAPASYNC, WRITEMAP or NOMETASYNC. A writer holds an advisory lock on the directory for its lifetime, so a
// second writer is refused.
//
// The map is only address space. It starts at its initial size. When it is full, it grows between transactions, up to
// its maximum. Pages that were read are released periodically, so that a process does not grow with its store.
//
// Before each transaction, we reserve as much disk space as it can need. On a full disk, the map shrinks to the size of
// the file. LMDB then refuses a transaction that does not fit before it writes anything, and the commit reports a lack
// of space. After any other failed commit, a marker file makes the next open() copy the store (store/lmdb/salvage.hpp).
//
// LMDB cannot reuse pages that a reader in another process holds. So a read-only disk reads piece by piece, and ends
// each transaction before the caller sees the data. It writes nothing, and never waits for the writer
// (store/lmdb/snapshot_locks.hpp).
class LmdbDisk final : public Disk {
 public:
  // Checks the file before LMDB opens it. It runs under the store's lock, and after the salvage that follows a failed
  // write. An error keeps the store closed.
  using FileVerifier = std::function<std::expected<void, StoreError>()>;
  static std::expected<std::unique_ptr<LmdbDisk>, StoreError> open(const std::filesystem::path& directory,
                                                                   OpenMode mode, StoreSize size = {},
                                                                   const FileVerifier& verify = {});
  ~LmdbDisk() override;

  std::expected<void, StoreError> commit(std::span<const Record> records) override;
  // Like commit(), but takes pointers, so that a flush of the write-ahead log need not copy its records.
  std::expected<void, StoreError> commit_all(std::span<const Record* const> records);
  bool may_have_space() override;
  std::expected<void, StoreError> check_in_place() const override;
  // Makes check_in_place() look for the store at `directory` instead of the path given to open(). With a relative path,
  // the working directory may be moved without failing that check.
  void use_path(const std::filesystem::path& directory);
  const std::filesystem::path& path() const;
  std::expected<std::optional<Bytes>, StoreError> get(Table table, ByteView key) const override;
  // A read-only disk also returns an error if the writer has erased the record at which the scan would resume.
  std::expected<void, StoreError> scan(Table table, ByteView from, const RecordVisitor& visit) const override;
  std::expected<void, StoreError> find_replaced(
      std::span<const Record> records,
      const std::function<void(const Record& record, ByteView before)>& visit) const override;
  std::expected<std::optional<Bytes>, StoreError> last_key(Table table) const override;
  std::uint64_t bytes_in(Table table) const override;
  bool is_low_on_space() const override;
  std::expected<std::unique_ptr<FrozenTable>, StoreError> freeze(Table table) override;
  std::string where() const override;
  // Writes a new, synced data.mdb into `directory`, as of the last commit. A writer in another process may go on
  // meanwhile. Returns false if that writer may have reused pages during the copy, which is then unusable.
  std::expected<bool, StoreError> copy_to(const std::filesystem::path& directory) const;
  // Writes a synced copy without the free pages to a new, private file. After an error, a part of the file may be left.
  std::expected<void, StoreError> copy_compacted_to(const std::filesystem::path& file) const;
  // Describes the copy that open() made of the store (store/lmdb/salvage.hpp), if an earlier write or sync had failed.
  const std::optional<Salvaged>& salvaged() const;

 private:
  struct Environment;
  class Frozen;
  explicit LmdbDisk(std::unique_ptr<Environment> environment);
  std::unique_ptr<Environment> environment_;
};

}  // namespace breakwater
