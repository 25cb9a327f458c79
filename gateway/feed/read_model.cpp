#include "gateway/feed/read_model.hpp"

#include <fmt/format.h>

#include <iostream>
#include <thread>
#include <utility>

#include "admin/interrupts.hpp"
#include "core/text/printable.hpp"
#include "core/text/whole_number.hpp"
#include "crypto/transport_key.hpp"

namespace breakwater::feed {

namespace {

constexpr std::chrono::milliseconds kMinBackoff{100}, kMaxBackoff{5000}, kInterruptPoll{20};

std::unique_ptr<Database> open_target(const std::string& target) {
  const std::size_t colon = std::min(target.find(':'), target.size());
  const std::string kind = target.substr(0, colon), rest = target.substr(std::min(colon + 1, target.size()));
  if (kind == "sqlite" && !rest.empty()) {
    std::unique_ptr<Database> database = open_sqlite(rest);
    database->run("PRAGMA cache_size = -131072");  // in KiB; a transaction that outgrows it writes pages twice
    database->run("PRAGMA temp_store = MEMORY");   // or each statement would save the pages that it changes in a file
    return database;
  }
  if ((kind == "postgresql" || kind == "postgres") && !rest.empty())
    return open_postgresql(rest.starts_with("//") ? target : rest);
  throw UserError("--to: give sqlite:FILE, or postgresql://USER@HOST/DATABASE");
}

std::string name_in(std::string_view column) { return to_hex(as_bytes(column.substr(0, 8))); }

}  // namespace

ReadModel::ReadModel(std::string target, std::string group, std::optional<std::chrono::milliseconds> timeout)
    : target_(std::move(target)), group_(std::move(group)), timeout_(timeout) {
  refresh();
}

void ReadModel::refresh() {
  with_retries([&] { read_position(); });
}

void ReadModel::reset(const std::string& name) {
  with_retries([&] {
    database_->begin_write();
    database_->run("UPDATE progress SET one = 1");  // locks the row, so other writers wait
    read_position();
    if (name_ == name) {
      database_->run("UPDATE progress SET slot = 0, name = $1", {to_hex(random_bytes(4))});
      empty_tables(*database_);
    }
    database_->run("COMMIT");
    read_position();
  });
}

std::size_t ReadModel::advance(const Events& events, std::uint64_t end) {
  const std::uint64_t from = position_;
  const std::string name = name_;
  std::size_t applied = 0;
  bool is_retry = false;
  with_retries([&] {
    // The last attempt may have committed, although its answer was lost.
    if (std::exchange(is_retry, true) && position_ == end) return;
    database_->begin_write();
    bool is_next = false;
    database_->run("UPDATE progress SET slot = $1 WHERE slot = $2 AND cluster = $3 RETURNING name",
                   {std::to_string(end), std::to_string(from), group_},
                   [&](std::span<const std::string_view> row) { return is_next = name_in(row[0]) == name; });
    applied = is_next ? apply_events(*database_, events) : 0;
    database_->run(is_next ? "COMMIT" : "ROLLBACK");
    if (is_next) position_ = end;
    else read_position();
  });
  return applied;
}

// Closing the connection also ends the transaction that failed.
void ReadModel::with_retries(const std::function<void()>& work) {
  using Clock = std::chrono::steady_clock;
  std::optional<Clock::time_point> failed_at;
  std::string last_cause;
  for (auto backoff = kMinBackoff; !was_interrupted(); backoff = std::min(2 * backoff, kMaxBackoff)) {
    try {
      if (!database_) connect();
      work();
      if (database_->is_gone())
        throw DatabaseError(DatabaseError::Kind::transient, "the database's file was deleted or replaced", "");
      if (failed_at) std::cerr << fmt::format("breakwater: reconnected; the database is at slot {}\n", position_);
      return;
    } catch (const DatabaseError& error) {
      using enum DatabaseError::Kind;
      if (error.kind == permanent || (error.kind == cannot_connect && !has_connected_)) throw;
      database_.reset();
      if (!failed_at) failed_at = Clock::now();
      if (timeout_ && Clock::now() - *failed_at >= *timeout_)
        throw UserError(error.cause + "; run this again when the database is back, and it goes on where it stopped");
      if (std::exchange(last_cause, error.cause) != error.cause)
        std::cerr << fmt::format("breakwater: {}; reconnecting\n", printable(error.cause));
    }
    for (const auto until = Clock::now() + backoff; Clock::now() < until && !was_interrupted();)
      std::this_thread::sleep_for(kInterruptPoll);
  }
}

// Creates and checks the tables in one transaction, so a database that fails the check stays as it was.
void ReadModel::connect() {
  database_ = open_target(target_);
  has_connected_ = true;
  database_->begin_write();
  database_->lock_schema();
  if (!database_->has_table("progress")) {  // PostgreSQL's IF NOT EXISTS would need the right to create
    database_->run(
        "CREATE TABLE progress (one INTEGER PRIMARY KEY, cluster TEXT NOT NULL, slot BIGINT NOT NULL, "
        "name TEXT NOT NULL, version INTEGER NOT NULL)");
  }
  bool is_new = true;
  database_->run("SELECT * FROM progress", {}, [&](std::span<const std::string_view> row) {
    if (row.size() != 5 || row[4] != kTablesVersion)
      throw UserError("--to: another version of Breakwater made the tables in this database; name an empty one");
    return is_new = false;
  });
  if (is_new) {
    database_->run("INSERT INTO progress VALUES (1, $1, 0, $2, $3)", {group_, to_hex(random_bytes(4)), kTablesVersion});
    create_tables(*database_);
  }
  database_->run("UPDATE progress SET one = 1");  // waits for a commit that is still under way
  read_position();
  database_->run("COMMIT");
}

void ReadModel::read_position() {
  bool has_row = false;
  database_->run("SELECT cluster, slot, name FROM progress", {}, [&](std::span<const std::string_view> row) {
    if (row[0] != group_)
      throw UserError(
          "--to: this database holds the bookings of another group, or of one before a restore; name an empty one");
    position_ = whole_number(row[1]).value_or(0);
    name_ = name_in(row[2]);
    return has_row = true;
  });
  if (!has_row) throw UserError("--to: somebody has emptied the table 'progress'; name an empty database");
}

}  // namespace breakwater::feed
