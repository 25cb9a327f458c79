// The disk of a replica: votes go to a write-ahead log, and checkpoints to LMDB (docs/design/disk.md).
#pragma once

#include <chrono>

#include "store/lmdb/lmdb_disk.hpp"
#include "store/lmdb/lmdb_files.hpp"
#include "store/wal/wal.hpp"

namespace breakwater {

// A read looks in the log's records first, and then in LMDB. A read-only disk follows the log of a running writer, so
// each read shows what was committed before it began. The rules of LmdbDisk apply.
class WalDisk final : public Disk {
 public:
  // Opens LMDB, and replays the write-ahead log that LMDB names, if any. Until start_log(), every commit goes to LMDB.
  static std::expected<std::unique_ptr<WalDisk>, StoreError> open(const std::filesystem::path& directory,
                                                                  OpenMode mode);
  static std::expected<std::unique_ptr<WalDisk>, StoreError> open(std::unique_ptr<LmdbDisk> lmdb, OpenMode mode,
                                                                  const Volume& volume);
  // Flushes the log to LMDB and deletes it, if this object started it. If that fails, the next open() replays the log.
  ~WalDisk() override;
  // Flushes any replayed log to LMDB, and creates a new one. On a nearly full disk, it retries at each checkpoint.
  std::expected<void, StoreError> start_log();
  bool has_log() const { return own_log_.has_value(); }

  std::expected<void, StoreError> commit(std::span<const Record> records) override;
  bool may_have_space() override { return lmdb_->may_have_space(); }
  std::expected<void, StoreError> check_in_place() const override;
  std::expected<std::optional<Bytes>, StoreError> get(Table table, ByteView key) const override;
  std::expected<void, StoreError> scan(Table table, ByteView from, const RecordVisitor& visit) const override;
  std::expected<void, StoreError> find_replaced(
      std::span<const Record> records,
      const std::function<void(const Record& record, ByteView before)>& visit) const override;
  std::expected<std::optional<Bytes>, StoreError> last_key(Table table) const override;
  std::uint64_t bytes_in(Table table) const override { return lmdb_->bytes_in(table); }
  bool is_low_on_space() const override { return lmdb_->is_low_on_space(); }
  // Only for the tables `leaves`, `roots` and `staging`, which never go to the log.
  std::expected<std::unique_ptr<FrozenTable>, StoreError> freeze(Table table) override;
  std::string where() const override { return lmdb_->where(); }

  // From now on, it also keeps the tables `meta` and `journal` in memory; of a large record, only the checksum. So
  // find_replaced() shows what was written there, even if the file is damaged meanwhile.
  std::expected<void, StoreError> remember_promises();
  // Returns those records, and the log's, for a repair. It then writes nothing more, because LMDB could spread damage.
  Memtable abandon();

  LmdbDisk& lmdb() { return *lmdb_; }
  // Called with the duration of each commit that succeeded.
  std::function<void(std::chrono::nanoseconds)> on_commit;

 private:
  WalDisk(std::unique_ptr<LmdbDisk> lmdb, OpenMode mode, Volume volume)
      : lmdb_(std::move(lmdb)), mode_(mode), volume_(std::move(volume)) {}
  std::expected<void, StoreError> write(std::span<const Record> records);
  std::expected<void, StoreError> flush(std::span<const Record> records);
  std::uint64_t flushed_transactions() const;
  void remember(Table table, ByteView key, std::optional<ByteView> value);
  bool note_log_modified() const;
  bool is_log_overwritten() const;
  std::expected<void, StoreError> replay_log() const;
  std::expected<void, StoreError> follow_writer(Table table) const;
  bool has_writer_flushed() const;
  const Record* logged(Table table, ByteView key) const;
  std::vector<RecordPtr> logged_from(Table table, ByteView from) const;

  std::unique_ptr<LmdbDisk> lmdb_;
  OpenMode mode_;
  const Volume volume_;
  mutable std::optional<Wal> log_;
  mutable std::optional<Bytes> manifest_;  // LMDB's record that names the log, as of the replay of `log_`
  bool is_running_ = false;                // since start_log(). Before that, the whole file has just been checked
  std::optional<FileIdentity> own_log_;    // set if this process has created `log_`, and so may append to it
  bool has_failed_ = false;
  std::optional<Memtable> promises_;
  mutable std::chrono::nanoseconds log_modified_{};  // the log's modification time after our last write
  mutable bool is_log_overwritten_ = false;
};

}  // namespace breakwater
