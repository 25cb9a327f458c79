#include <fmt/format.h>
#include <sqlite3.h>
#include <sys/mman.h>

#include <algorithm>
#include <bit>
#include <map>
#include <ranges>

#include "gateway/feed/database.hpp"
#include "sdk/config/file_stamp.hpp"
#include "store/files/new_files.hpp"
#include "store/files/system_errors.hpp"
#include "store/mapping_faults.hpp"

namespace breakwater::feed {

namespace {

constexpr const char* kUsualFix = "check that file and its disk";

// "(VALUES (?, ?), (?, ?)) AS v"
std::string table_of_parameters(std::size_t columns, std::size_t count) {
  std::string table = "(VALUES (?";
  for (std::size_t i = 1; i < count; ++i) table += i % columns == 0 ? "), (?" : ", ?";
  return table + ")) AS v";
}

class Sqlite final : public Database {
 public:
  explicit Sqlite(const std::filesystem::path& file) : file_(file.string()) {
    constexpr int kBusyTimeoutMs = 30'000;
    create_sqlite_file(file);
    sqlite3* opened = nullptr;
    // SQLite would take some relative names for a URI, or for a database in memory.
    const int code = sqlite3_open_v2(std::filesystem::absolute(file).c_str(), &opened,
                                     SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, nullptr);
    connection_.reset(opened);
    if (code != SQLITE_OK) throw failure();
    sqlite3_busy_timeout(opened, kBusyTimeoutMs);
    inode_ = stamp_of(file_).inode;
  }

  void use_write_ahead_log() {
    bool has_log = false;
    run("PRAGMA journal_mode = WAL", {}, [&](std::span<const std::string_view> row) {
      has_log = row[0] == "wal";
      return true;
    });
    run("PRAGMA schema_version", {}, nullptr);  // the first read maps the log's index (the -shm file)
    if (has_log)
      sqlite3_file_control(connection_.get(), "main", SQLITE_FCNTL_FILE_POINTER, static_cast<void*>(&indexed_file_));
  }

  void run(const std::string& sql, const std::vector<Value>& parameters, const OnRow& on_row) override {
    execute(sql, parameters | std::views::transform(c_string_of), on_row);
  }

  // Each run has a power of two of rows, so that only a few statements stay prepared.
  void run_on_rows(const char* sql, std::size_t columns, std::span<const char* const> values) override {
    constexpr std::size_t kMaxRows = 128;
    while (!values.empty()) {
      const std::size_t count = columns * std::bit_floor(std::min(values.size() / columns, kMaxRows));
      std::string& statement = statements_on_rows_[{sql, count}];
      if (statement.empty()) statement = fmt::format(fmt::runtime(sql), table_of_parameters(columns, count));
      execute(statement, values.first(count), nullptr);
      values = values.subspan(count);
    }
  }

  void begin_write() override { run("BEGIN IMMEDIATE", {}, nullptr); }
  bool has_table(const std::string& name) override {
    return has_rows("SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = $1 COLLATE NOCASE", {name});
  }
  std::string options_for_updates() const override { return "WITHOUT ROWID"; }  // one tree holds the key and the row
  void lock_schema() override {}                                                // a writer locks the whole file

  // The write-ahead log appears with the first transaction, and stays while a connection is open. If somebody has
  // emptied the file or the log's index, a new connection would wait for the old ones, so that too counts.
  bool is_gone() override {
    const std::uint64_t file = stamp_of(file_).inode, log = stamp_of(file_ + "-wal").inode;
    if (log_inode_ == 0) log_inode_ = log;
    std::error_code missing;
    const auto is_emptied = [&](const char* end) { return std::filesystem::file_size(file_ + end, missing) == 0; };
    return file != inode_ || log != log_inode_ || (indexed_file_ != nullptr && (is_emptied("") || is_emptied("-shm")));
  }

 private:
  struct Close {
    void operator()(sqlite3* connection) const { sqlite3_close(connection); }
    void operator()(sqlite3_stmt* statement) const { sqlite3_finalize(statement); }
  };

  void execute(const std::string& sql, auto&& parameters, const OnRow& on_row) {
    if (sqlite3_get_autocommit(connection_.get()) != 0) expect_writable_index();
    const std::unique_ptr<sqlite3_stmt, decltype(&sqlite3_reset)> statement(prepared(sql), sqlite3_reset);
    int index = 0;
    for (const char* const value : parameters) sqlite3_bind_text(statement.get(), ++index, value, -1, SQLITE_STATIC);
    std::vector<std::string_view> row(sqlite3_column_count(statement.get()));
    int code = SQLITE_OK;
    while ((code = sqlite3_step(statement.get())) == SQLITE_ROW) {
      for (int i = 0; i < std::ssize(row); ++i) {
        const auto* const text = reinterpret_cast<const char*>(sqlite3_column_text(statement.get(), i));
        row[i] = text == nullptr ? "" : std::string_view(text, sqlite3_column_bytes(statement.get(), i));
      }
      if (on_row && !on_row(row)) return;
    }
    if (code != SQLITE_DONE) throw failure();
  }

  // SQLite maps the index of its log, the -shm file, and even a reader writes to it. Under copy-on-write, that needs
  // space. So each transaction first asks the kernel to make the pages writable, which fails without a signal. If
  // space runs out just afterwards, or Linux is older than 5.14, the write itself waits (store/mapping_faults.hpp).
  void expect_writable_index() const {
    constexpr int kRegionBytes = 32768, kPopulateWrite = 23;  // older headers lack MADV_POPULATE_WRITE
    for (int region = 0; indexed_file_ != nullptr; ++region) {
      volatile void* at = nullptr;
      if (indexed_file_->pMethods->xShmMap(indexed_file_, region, kRegionBytes, 0, &at) != SQLITE_OK || at == nullptr)
        return;
      if (::madvise(const_cast<void*>(at), kRegionBytes, kPopulateWrite) != 0 && errno == EFAULT)
        throw DatabaseError(DatabaseError::Kind::transient, file_ + ": database or disk is full",
                            fix_for_errno(ENOSPC));
    }
  }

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
            fmt::format("{}: {}", file_, sqlite3_errmsg(connection_.get())), fix_for_errno(cause, kUsualFix)};
  }

  std::string file_;
  sqlite3_file* indexed_file_ = nullptr;  // the connection's database file, once it has a write-ahead log
  std::uint64_t inode_ = 0, log_inode_ = 0;
  std::unique_ptr<sqlite3, Close> connection_;
  std::map<std::string, std::unique_ptr<sqlite3_stmt, Close>> statements_;
  std::map<std::pair<const char*, std::size_t>, std::string> statements_on_rows_;  // by their number of values
};

}  // namespace

void create_sqlite_file(const std::filesystem::path& file) {
  if (create_empty_file(file)) return;
  const int cause = errno;
  throw DatabaseError(is_transient_errno(cause) ? DatabaseError::Kind::transient : DatabaseError::Kind::permanent,
                      fmt::format("{}: {}", file.string(), sqlite3_errstr(SQLITE_CANTOPEN)),
                      fix_for_errno(cause, kUsualFix));
}

// With a write-ahead log, readers never wait. Each commit is synced.
std::unique_ptr<Database> open_sqlite(const std::filesystem::path& file) {
  handle_mapping_faults();
  auto database = std::make_unique<Sqlite>(file);
  database->use_write_ahead_log();
  database->run("PRAGMA synchronous = FULL", {}, nullptr);
  return database;
}

}  // namespace breakwater::feed
