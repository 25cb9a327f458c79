#include "gateway/feed/read_model.hpp"

#include <fmt/format.h>

#include <iostream>
#include <set>
#include <thread>
#include <utility>

#include "admin/interrupts.hpp"
#include "core/text/printable.hpp"
#include "core/text/whole_number.hpp"
#include "crypto/transport_key.hpp"
#include "gateway/feed/table_event.hpp"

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

// The mark shares a column, because a role that may only change rows cannot add one. The slot stands beside it, so that
// a mark counts for nothing once an older release has moved the position.
constexpr std::size_t kNameBytes = 8;

std::string suffix_of(const Position& position) {
  return position.mark == kNoMark ? "" : fmt::format(" {} {}", position.id.slot, position.mark);
}

Position position_in(std::string_view slot, std::string_view name) {
  const Position marked{{whole_number(slot).value_or(0)},
                        whole_number(name.substr(name.rfind(' ') + 1)).value_or(kNoMark)};
  return name.ends_with(suffix_of(marked)) ? marked : Position{marked.id};
}

}  // namespace

ReadModel::ReadModel(std::string target, std::string group, std::optional<std::chrono::milliseconds> timeout)
    : target_(std::move(target)), group_(std::move(group)), timeout_(timeout) {
  refresh();
}

void ReadModel::refresh() {
  with_retries([&] { read_position(); });
}

// The newest row of `bookings` has the slot and the agreed time of its event, and no other history has both. The later
// events can only be about voyages, of which the tables keep no time, so both sides must have the same ones.
bool ReadModel::agrees_with(Journal& journal) {
  bool agrees = false;
  with_retries([&] {
    std::uint64_t slot = 0;
    std::string time;
    database_->run("SELECT slot, changed_at FROM bookings ORDER BY slot DESC LIMIT 1", {},
                   [&](std::span<const std::string_view> row) {
                     slot = whole_number(row[0]).value_or(0);
                     time = row[1];
                     return false;
                   });

    constexpr std::size_t kPageBytes = std::size_t{256} << 10;
    const bool has_whole_log = journal.span().pruned_to == 0;
    std::set<std::string> voyages;
    bool has_newest = slot == 0;
    agrees = true;
    for (Position at{{has_whole_log || slot == 0 ? 0 : slot - 1}}; agrees && at.id < position_.id;) {
      const std::optional<Journal::Page> page = journal.read(at, kPageBytes, true);
      agrees = page && page->standing == Journal::Standing::known;
      if (!agrees) break;
      at = page->end;
      for (const Journal::Line& line : page->lines) {
        if (line.id.slot > position_.id.slot) break;
        const TableEvent event = parse_table_event(line.json);
        if (!event.booking && event.voyage) voyages.insert(*event.voyage);
        if (line.id.slot == slot) has_newest = event.time == time;
        if (line.id.slot <= slot) continue;
        agrees &= !event.booking && database_->has_rows("SELECT 1 FROM voyages WHERE voyage = $1", {event.voyage});
      }
    }
    agrees &= has_newest;
    if (!agrees || !has_whole_log) return;
    database_->run("SELECT voyage FROM voyages", {}, [&](std::span<const std::string_view> row) {
      return agrees = voyages.contains(std::string(row[0]));
    });
  });
  return agrees;
}

void ReadModel::reset() {
  move_to({}, [&] { empty_tables(*database_); });
}

std::size_t ReadModel::advance(const Events& events, const Position& end) {
  std::size_t applied = 0;
  move_to(end, [&] { applied = apply_events(*database_, events); });
  return position_ == end ? applied : 0;
}

// If an attempt has committed, but its answer was lost, the next one finds the position moved.
void ReadModel::move_to(const Position& end, const std::function<void()>& work) {
  const std::string from = std::to_string(position_.id.slot), name = name_;
  const std::string next_name = name.substr(0, kNameBytes) + suffix_of(end);
  with_retries([&] {
    database_->begin_write();
    const bool is_next = database_->has_rows(
        "UPDATE progress SET slot = $1, name = $2 WHERE slot = $3 AND name = $4 AND cluster = $5 RETURNING one",
        {std::to_string(end.id.slot), next_name, from, name, group_});
    if (is_next) work();
    database_->run(is_next ? "COMMIT" : "ROLLBACK");
    if (is_next) std::tie(position_, name_) = std::pair(end, next_name);
    else read_position();
  });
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
      if (failed_at)
        std::cerr << fmt::format("breakwater: reconnected; the database is at slot {}\n", position_.id.slot);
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
    database_->run("INSERT INTO progress VALUES (1, $1, 0, $2, $3)",
                   {group_, to_hex(random_bytes(kNameBytes / 2)), kTablesVersion});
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
    position_ = position_in(row[1], row[2]);
    name_ = row[2];
    return has_row = true;
  });
  if (!has_row) throw UserError("--to: somebody has emptied the table 'progress'; name an empty database");
}

}  // namespace breakwater::feed
