// What store/lmdb/lmdb_disk.cpp builds on: scoped wrappers for LMDB's transactions and cursors (one thread each), and
// functions that estimate or limit the disk space and memory that LMDB uses.
#pragma once

#include <lmdb.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "core/engine/record.hpp"
#include "store/layout.hpp"
#include "store/lmdb/lmdb_map.hpp"

namespace breakwater {

inline MDB_val view_of(ByteView bytes) { return {bytes.size(), const_cast<std::uint8_t*>(bytes.data())}; }
inline ByteView bytes_of(const MDB_val& value) {
  return {static_cast<const std::uint8_t*>(value.mv_data), value.mv_size};
}

// LMDB's own descriptor of data.mdb.
inline int descriptor_of(MDB_env* env) {
  int file = -1;
  mdb_env_get_fd(env, &file);
  return file;
}

// A transaction that aborts unless it was committed.
class Transaction {
 public:
  Transaction(MDB_env* env, unsigned flags) : status_(map_status(env)) {
    if (status_ == 0) status_ = mdb_txn_begin(env, nullptr, flags, &txn_);
  }
  ~Transaction() {
    if (txn_ != nullptr) mdb_txn_abort(txn_);
  }
  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;
  int status() const { return status_; }
  MDB_txn* get() const { return txn_; }
  // LMDB frees the transaction, whatever the outcome. It reports a short write on a full disk as EIO, without an errno.
  int commit() {
    errno = 0;
    const int status = mdb_txn_commit(std::exchange(txn_, nullptr));
    return status == EIO && (errno == 0 || errno == ENOSPC) ? ENOSPC : status;
  }

 private:
  MDB_txn* txn_ = nullptr;
  int status_;
};

// The map size for a reader: the file's length, plus room for the writer to extend the file.
inline std::size_t reader_map_bytes(const std::filesystem::path& directory) {
  std::error_code failure;
  const std::uintmax_t length = std::filesystem::file_size(directory / kDataFile, failure);
  return (failure ? 0 : length) + (std::size_t{1} << 30);
}

inline std::unique_ptr<Transaction> begin_reading(MDB_env* env) {
  auto txn = std::make_unique<Transaction>(env, MDB_RDONLY);
  if (txn->status() == MDB_MAP_RESIZED) {
    // The writer's process has grown the file: adopt its size.
    const char* directory = nullptr;
    mdb_env_get_path(env, &directory);
    resize_map(env, reader_map_bytes(directory));  // the next transaction reports a failure
    txn = std::make_unique<Transaction>(env, MDB_RDONLY);
  }
  return txn;
}

class Cursor {
 public:
  Cursor(MDB_txn* txn, MDB_dbi table) : status_(mdb_cursor_open(txn, table, &cursor_)) {}
  ~Cursor() {
    if (cursor_ != nullptr) mdb_cursor_close(cursor_);
  }
  Cursor(const Cursor&) = delete;
  Cursor& operator=(const Cursor&) = delete;
  int status() const { return status_; }
  int move(MDB_val& key, MDB_val& value, MDB_cursor_op op) { return mdb_cursor_get(cursor_, &key, &value, op); }
  int put(MDB_val& key, MDB_val& value) { return mdb_cursor_put(cursor_, &key, &value, 0); }

 private:
  MDB_cursor* cursor_ = nullptr;
  int status_;
};

// A cursor in one table at a time. With sorted keys, LMDB usually finds the next key in the current page.
class TableCursor {
 public:
  TableCursor(MDB_txn* txn, const std::array<MDB_dbi, kTableCount>& tables) : txn_(txn), tables_(tables) {}
  int open_in(Table table) {
    if (cursor_ && table_ == table) return 0;
    table_ = table;
    cursor_.emplace(txn_, tables_[static_cast<std::size_t>(table)]);
    return cursor_->status();
  }
  void close() { cursor_.reset(); }
  Cursor* operator->() { return &*cursor_; }

 private:
  MDB_txn* txn_;
  const std::array<MDB_dbi, kTableCount>& tables_;
  Table table_{};
  std::optional<Cursor> cursor_;
};

std::size_t page_bytes(MDB_env* env);
// The bytes up to LMDB's last page.
std::size_t used_bytes(MDB_env* env);

// Estimates how many bytes a transaction can add to the file if no freed page is reused. If the estimate is ever too
// low, LMDB extends the file itself. Call it only between transactions.
std::size_t max_bytes_of(MDB_env* env, const std::array<MDB_dbi, kTableCount>& tables,
                         std::span<const Record* const> records);

// A mapped page counts as resident after its first use, although it belongs to the shared page cache. So a process that
// reads all of a large store looks as large as the store. If this process has mapped more than `max_bytes` of files,
// this function releases every shared page of `file`, an open descriptor. The next access maps the page again. No data
// changes, and pages that are still cached are not read from the disk again.
void limit_mapped_pages(int file, std::size_t max_bytes);

}  // namespace breakwater
