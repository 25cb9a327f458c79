// The small SQL interface under the feed's event journal and its tables of bookings: SQLite or PostgreSQL.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sdk/config/user_error.hpp"

namespace breakwater::feed {

struct DatabaseError : UserError {
  enum class Kind : std::uint8_t {
    permanent,
    transient,       // the same transaction may succeed later, on a new connection
    cannot_connect,  // a mistake in the address looks like an outage
  };
  DatabaseError(Kind of_kind, const std::string& what_failed, const std::string& fix)
      : UserError(what_failed + "; " + fix), kind(of_kind), cause(what_failed) {
    is_transient = kind == Kind::transient;
  }

  Kind kind;
  std::string cause;  // the message without the fix
};

// All values travel as text. Every function throws DatabaseError. One thread at a time.
class Database {
 public:
  using Value = std::optional<std::string>;                                  // nothing: NULL
  using OnRow = std::function<bool(std::span<const std::string_view> row)>;  // returns whether to go on

  virtual ~Database() = default;
  // Runs one statement with the parameters $1, $2 ...
  virtual void run(const std::string& sql, const std::vector<Value>& parameters = {},
                   const OnRow& on_row = nullptr) = 0;
  // Runs a statement that has "{}" in the place of a table. Its columns are named column1, column2 and so on, and
  // `values` has its rows one after the other, with null for NULL. The rows may be split over several runs. `sql` must
  // be a literal, because its address names the prepared statement.
  virtual void run_on_rows(const char* sql, std::size_t columns, std::span<const char* const> values) = 0;
  // Begins a transaction in which each statement sees what others have committed. The statement COMMIT ends it.
  virtual void begin_write() = 0;
  // Whether CREATE TABLE would find that name taken. It needs no right to create a table.
  virtual bool has_table(const std::string& name) = 0;
  // The end of CREATE TABLE, for short rows that are often updated by their primary key.
  virtual std::string options_for_updates() const = 0;
  // Makes other callers of this function wait until the transaction ends.
  virtual void lock_schema() = 0;
  // True once the database's file was deleted or replaced. Nobody would see what this connection writes.
  virtual bool is_gone() { return false; }

  bool has_rows(const std::string& sql, const std::vector<Value>& parameters) {
    bool has_any = false;
    run(sql, parameters, [&](std::span<const std::string_view>) { return has_any = true; });
    return has_any;
  }

 protected:
  static const char* c_string_of(const Value& value) { return value ? value->c_str() : nullptr; }
};

// Creates an empty, private database, unless the file exists. SQLite gives its -wal and -shm files the same mode.
void create_sqlite_file(const std::filesystem::path& file);
// Creates a missing file in that way.
std::unique_ptr<Database> open_sqlite(const std::filesystem::path& file);
// `address` is a URL or a connection string, as psql takes it.
std::unique_ptr<Database> open_postgresql(const std::string& address);

}  // namespace breakwater::feed
