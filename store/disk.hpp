// The interface of a durable disk: ordered tables and synced transactions. Production uses a write-ahead log and
// LMDB (store/wal/wal_disk.hpp); most runs of the simulator use memory.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "core/engine/record.hpp"
#include "core/engine/wait_cause.hpp"

namespace breakwater {

// A failure of the environment, in one line that names the file and the fix.
struct StoreError {
  std::string message;
  // A commit found the disk full, or the store at its maximum size. Nothing was changed or synced. The caller may retry
  // the same transaction, but must not try a different one first.
  bool no_space = false;
  bool store_is_sound = false;  // the store is not damaged: the error has another cause
  bool is_transient = false;    // opening the store again may succeed later: it is in use, or a resource is lacking
  WaitCause limit = WaitCause::full_disk;  // with `no_space`: which limit was reached
  bool is_damage = false;                  // a record or a page does not verify, which a repair may cure

  static StoreError not_of_the_store(std::string line) { return {std::move(line), false, true}; }
  static StoreError damage(std::string line) { return {.message = std::move(line), .is_damage = true}; }
  static StoreError transient(std::string line) { return {std::move(line), false, false, true}; }
};

enum class OpenMode { read_write, read_only };

// Returns false to stop a scan. The views are valid only during the call.
using RecordVisitor = std::function<bool(ByteView key, ByteView value)>;

// A snapshot of a table, which can be read piece by piece while commits continue. Holding many snapshots, or one for a
// long time, makes the disk keep the data that later commits replace.
class FrozenTable {
 public:
  virtual ~FrozenTable() = default;
  // Like Disk::scan. Returns false if the snapshot is lost, as when LMDB's map was resized and the table has changed.
  virtual std::expected<bool, StoreError> scan(ByteView from, const RecordVisitor& visit) const = 0;
};

// Raw key-value tables. One writer thread. Keys order as bytes. Values are opaque; store/layout.hpp adds checksums.
class Disk {
 public:
  virtual ~Disk() = default;
  // Atomic, and synced when it returns. A lack of space is detected before anything is written. After any other error,
  // the caller must commit nothing more (fail-stop).
  virtual std::expected<void, StoreError> commit(std::span<const Record> records) = 0;
  // Returns false after a commit found no space, for as long as a retry would fail too. The cost does not depend on the
  // size of that commit.
  virtual bool may_have_space() { return true; }
  // Fails if the store was deleted or replaced, so that a restart would not find what was committed. Each commit checks
  // this before it returns; an idle caller should do so regularly.
  virtual std::expected<void, StoreError> check_in_place() const { return {}; }
  virtual std::expected<std::optional<Bytes>, StoreError> get(Table table, ByteView key) const = 0;
  // Visits records in key order, starting at `from`.
  virtual std::expected<void, StoreError> scan(Table table, ByteView from, const RecordVisitor& visit) const = 0;
  // Calls `visit` with each of `records` that would replace or erase a stored value, and with that value. The caller
  // guarantees that `records` is sorted by table and key.
  virtual std::expected<void, StoreError> find_replaced(
      std::span<const Record> records,
      const std::function<void(const Record& record, ByteView before)>& visit) const = 0;
  virtual std::expected<std::optional<Bytes>, StoreError> last_key(Table table) const = 0;
  // The approximate space that a table takes.
  virtual std::uint64_t bytes_in(Table table) const = 0;
  // True when the disk has little free space, so that unneeded data should be deleted.
  virtual bool is_low_on_space() const { return false; }
  // A snapshot of the table as of the last commit. It must not outlive the disk.
  virtual std::expected<std::unique_ptr<FrozenTable>, StoreError> freeze(Table table) = 0;
  // The store's directory, or another name for the disk, for use in messages.
  virtual std::string where() const = 0;
};

}  // namespace breakwater
