#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <map>

#include "app/feed/database.hpp"
#include "sdk/config/file_stamp.hpp"
#include "store/files/system_errors.hpp"

namespace breakwater::feed {

namespace {

class Sqlite final : public Database {
 public:
  explicit Sqlite(const std::filesystem::path& file) : file_(file.string()) {
    constexpr int kBusyTimeoutMs = 30'000;
    sqlite3* opened = nullptr;
    const int code = sqlite3_open_v2(file_.c_str(), &opened,
                                     SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, nullptr);
    connection_.reset(opened);
    if (code != SQLITE_OK) throw failure();
    sqlite3_busy_timeout(opened, kBusyTimeoutMs);
    inode_ = stamp_of(file_).inode;
  }

  void run(const std::string& sql, const std::vector<Value>& parameters, const OnRow& on_row) override {
    const std::unique_ptr<sqlite3_stmt, decltype(&sqlite3_reset)> statement(prepared(sql), sqlite3_reset);
    int index = 0;
    for (const Value& value : parameters)
      sqlite3_bind_text(statement.get(), ++index, value ? value->c_str() : nullptr, -1, SQLITE_STATIC);
    std::vector<std::string_view> row(sqlite3_column_count(statement.get()));
    int code = SQLITE_OK;
    while ((code = sqlite3_step(statement.get())) == SQLITE_ROW) {
      for (int i = 0; i < std::ssize(row); ++i) {
        const auto* const text = reinterpret_cast<const char*>(sqlite3_column_text(statement.get(), i));
        row[i] = text == nullptr ? "" : text;
      }
      if (on_row && !on_row(row)) return;
    }
    if (code != SQLITE_DONE) throw failure();
  }

  void begin_write() override { run("BEGIN IMMEDIATE", {}, nullptr); }
  void lock_schema() override {}  // a writer locks the whole file

  // The write-ahead log appears with the first transaction, and stays while a connection is open.
  bool is_gone() override {
    const std::uint64_t file = stamp_of(file_).inode, log = stamp_of(file_ + "-wal").inode;
    if (log_inode_ == 0) log_inode_ = log;
    return file != inode_ || log != log_inode_;
  }

 private:
  struct Close {
    void operator()(sqlite3* connection) const { sqlite3_close(connection); }
    void operator()(sqlite3_stmt* statement) const { sqlite3_finalize(statement); }
  };

  sqlite3_stmt* prepared(const std::string& sql) {
    std::unique_ptr<sqlite3_stmt, Close>& known = statements_[sql];
    if (known != nullptr) return known.get();
    std::string numbered = sql;
    std::ranges::replace(numbered, '$', '?');
    sqlite3_stmt* made = nullptr;
    if (sqlite3_prepare_v2(connection_.get(), numbered.c_str(), -1, &made, nullptr) != SQLITE_OK) throw failure();
    known.reset(made);
    return made;
  }
  DatabaseError failure() const {
    using enum DatabaseError::Kind;
    const int code = sqlite3_errcode(connection_.get());
    const int cause = code == SQLITE_FULL                               ? ENOSPC
                      : code == SQLITE_IOERR || code == SQLITE_CANTOPEN ? sqlite3_system_errno(connection_.get())
                                                                        : 0;
    return {code == SQLITE_BUSY || is_transient_errno(cause) ? transient : permanent,
            fmt::format("{}: {}", file_, sqlite3_errmsg(connection_.get())),
            fix_for_errno(cause, "check that file and its disk")};
  }

  std::string file_;
  std::uint64_t inode_ = 0, log_inode_ = 0;
  std::unique_ptr<sqlite3, Close> connection_;
  std::map<std::string, std::unique_ptr<sqlite3_stmt, Close>> statements_;
};

}  // namespace

// With a write-ahead log, readers never wait. A loss of power may undo the last transactions, but only whole ones.
std::unique_ptr<Database> open_sqlite(const std::filesystem::path& file) {
  std::unique_ptr<Database> database = std::make_unique<Sqlite>(file);
  database->run("PRAGMA journal_mode = WAL");
  database->run("PRAGMA synchronous = NORMAL");
  return database;
}

}  // namespace breakwater::feed
