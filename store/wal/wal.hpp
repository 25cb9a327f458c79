// The write-ahead log: the transactions since the last flush to LMDB, in a file and in a memtable
// (docs/design/disk.md). Each flush begins a generation of the log, and writes a manifest to LMDB: a record that says
// where a replay must start.
#pragma once

#include <map>

#include "store/memtable.hpp"
#include "store/wal/wal_file.hpp"

namespace breakwater {

// One thread. The errors are those of WalFile.
class Wal {
 public:
  // Makes an empty log with a new checksum key. It takes no transaction until a flush ends `generation`.
  static std::expected<Wal, StoreError> create(const std::filesystem::path& directory, std::uint64_t generation,
                                               const Volume& volume = {});
  // Replays the log that `manifest` (with its checksum) names. The result accepts no appends, because it may end in a
  // torn record. For a writer, it also runs check_end(), and makes sure that the last record is durable.
  static std::expected<Wal, StoreError> replay(const std::filesystem::path& directory, ByteView manifest, OpenMode mode,
                                               const Volume& volume = {});
  // What a damaged log still holds. No replica may start from it. A lost vote (a journal record) appears as erased.
  struct Remains {
    Memtable prefix;  // the records of the transactions before the first damaged one
    Memtable all;     // the records of all intact transactions
  };
  static Remains read_remains(const std::filesystem::path& directory, ByteView manifest);
  // Replays what another process has appended since.
  std::expected<void, StoreError> catch_up();
  // Fails if the file shows that a synced write was lost. Nobody may write meanwhile.
  std::expected<void, StoreError> check_end() const { return file_.check_nothing_follows(end_); }
  bool has_flipped_bit() const { return file_.has_flipped_bit(); }  // the replay has corrected it

  bool has_room_for(std::span<const Record> records) const;
  // Writes and syncs a transaction, which must not be empty and must pass has_room_for(). After an error, the memtable
  // is unchanged, and the caller must append no more.
  std::expected<void, StoreError> append(std::span<const Record> records);

  // A flush has three steps. First, choose the journal records that stay in the log, given that it commits `records`.
  Memtable votes_to_retain(std::span<const Record> records) const;
  // Second, commit this record to LMDB, together with the rest of the memtable.
  Record next_manifest(const Memtable& retained) const;
  // Third, once that commit is durable, begin the next generation of the log.
  void begin_generation(Memtable retained);

  // Returns false if the file has lost the last transaction, or is another log.
  bool read_back() const;
  const Memtable& memtable() const { return memtable_; }
  int descriptor() const { return file_.descriptor(); }

 private:
  Wal(WalFile file, const ShortHashKey& key) : file_(std::move(file)), key_(key) {}
  Bytes encode(std::span<const Record> records) const;
  enum class LostBatch { fail, skip_record };
  bool apply(ByteView transaction, LostBatch lost_batch = LostBatch::fail);
  Remains remains_of_generation();

  WalFile file_;
  ShortHashKey key_;
  WalPosition end_;
  std::optional<WalPosition> last_;  // where this generation's last transaction begins
  bool may_append_ = false;
  Memtable memtable_;
  Memtable retained_;  // the journal records that the last flush left in the previous generation
  // This generation's batches in the journal, by their last bytes. A decided slot refers to one instead of copying it.
  std::map<std::string_view, RecordPtr> batches_;
};

}  // namespace breakwater
