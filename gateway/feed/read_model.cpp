#include "gateway/feed/read_model.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <array>
#include <iostream>
#include <thread>
#include <utility>

#include "admin/interrupts.hpp"
#include "core/text/printable.hpp"
#include "core/text/whole_number.hpp"
#include "crypto/transport_key.hpp"

namespace breakwater::feed {

namespace {

constexpr std::array kSchema = {
    "CREATE TABLE voyages (voyage TEXT PRIMARY KEY, closed BOOLEAN NOT NULL)",
    "CREATE TABLE suites (voyage TEXT NOT NULL, suite TEXT NOT NULL, class TEXT NOT NULL, closed BOOLEAN NOT NULL, "
    "booking TEXT, PRIMARY KEY (voyage, suite))",
    "CREATE TABLE bookings (booking TEXT PRIMARY KEY, voyage TEXT NOT NULL, class TEXT NOT NULL, suite TEXT, "
    "state TEXT NOT NULL, client TEXT, hold_expires TEXT, changed_at TEXT NOT NULL, slot BIGINT NOT NULL, "
    "place BIGINT NOT NULL)",
    "CREATE TABLE booking_voyages (booking TEXT NOT NULL, voyage TEXT NOT NULL, position INTEGER NOT NULL, "
    "PRIMARY KEY (booking, voyage))",
    "CREATE INDEX bookings_of_voyage ON bookings (voyage)",
    "CREATE INDEX booking_voyages_of_voyage ON booking_voyages (voyage)"};

// An event about a booking takes a fixed number of statements, however many voyages it has.
class EventWriter {
 public:
  EventWriter(Database& database, const nlohmann::json& event, std::size_t index)
      : database_(database), event_(event), index_(std::to_string(index)) {}

  void write() const {
    const std::string type = text("type").value_or("");
    if (type == "opened" || type == "extended") add_suites();
    else if (type == "closed") close_voyage();
    else if (type.starts_with("suite_")) set_closed(type == "suite_closed");
    else if (type == "changed") move_booking();
    else if (type == "cancelled" || type == "hold_expired") end_booking(type);
    else keep_booking(type == "waitlisted" ? "waiting" : type == "prolonged" ? "held" : type);
  }

 private:
  Database::Value text(const char* key) const {
    const auto found = event_.find(key);
    if (found == event_.end() || found->is_null()) return std::nullopt;
    return found->is_string() ? found->get<std::string>() : found->dump();
  }

  void add_suites() const {
    database_.run("INSERT INTO voyages VALUES ($1, FALSE) ON CONFLICT DO NOTHING", {text("voyage")});
    for (const auto& name : event_.at("suites"))
      database_.run("INSERT INTO suites VALUES ($1, $2, $3, FALSE, NULL)",
                    {text("voyage"), name.get<std::string>(), text("class")});
  }

  void set_closed(bool is_closed) const {
    database_.run("UPDATE suites SET closed = $1 WHERE voyage = $2 AND suite = $3",
                  {is_closed ? "1" : "0", text("voyage"), text("suite")});
  }

  // The voyage's rows in `suites` stay as a record. A booking that has other voyages gets a new first voyage.
  void close_voyage() const {
    const std::vector<Database::Value> voyage{text("voyage")};
    database_.run("INSERT INTO voyages VALUES ($1, TRUE) ON CONFLICT (voyage) DO UPDATE SET closed = TRUE", voyage);
    database_.run("DELETE FROM booking_voyages WHERE voyage = $1", voyage);
    database_.run(
        "UPDATE bookings SET (voyage, class) = (SELECT s.voyage, s.class FROM booking_voyages v JOIN suites s "
        "USING (voyage) WHERE v.booking = bookings.booking AND s.suite = bookings.suite ORDER BY v.position LIMIT 1) "
        "WHERE voyage = $1 AND EXISTS (SELECT 1 FROM booking_voyages v WHERE v.booking = bookings.booking)",
        voyage);
  }

  void keep_booking(const std::string& state) const {
    save_booking(state, text("hold_expires"));
    take_voyages();
  }

  void end_booking(const std::string& state) const {
    release_voyages("voyages", text("suite"));
    save_booking(state, std::nullopt);
  }

  void move_booking() const {
    release_voyages("from_voyages", text("from_suite"));
    database_.run(
        "UPDATE bookings SET voyage = $1, class = $2, suite = $3, changed_at = $4, slot = $5, place = $6 "
        "WHERE booking = $7",
        {text("voyage"), text("class"), text("suite"), text("time"), text("slot"), index_, text("booking")});
    take_voyages();
  }

  // An id can be used again after its booking has ended. The new booking then takes the row.
  void save_booking(const std::string& state, const Database::Value& hold_expires) const {
    database_.run(
        "INSERT INTO bookings VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10) ON CONFLICT (booking) DO UPDATE SET "
        "voyage = $2, class = $3, suite = $4, state = $5, client = $6, hold_expires = $7, changed_at = $8, slot = $9, "
        "place = $10",
        {text("booking"), text("voyage"), text("class"), text("suite"), state, text("client"), hold_expires,
         text("time"), text("slot"), index_});
  }

  void take_voyages() const {
    std::vector<Database::Value> values{text("booking")};
    std::string rows;
    for (const auto& voyage : event_.at("voyages")) {
      values.emplace_back(voyage.get<std::string>());
      rows += fmt::format("{}($1, ${}, {})", rows.empty() ? "" : ", ", values.size(), values.size() - 1);
    }
    database_.run(fmt::format("INSERT INTO booking_voyages VALUES {} ON CONFLICT DO NOTHING", rows), values);
    set_occupant("voyages", text("suite"), text("booking"));
  }

  void release_voyages(const char* voyages_key, const Database::Value& suite) const {
    database_.run("DELETE FROM booking_voyages WHERE booking = $1", {text("booking")});
    set_occupant(voyages_key, suite, std::nullopt);
  }

  void set_occupant(const char* voyages_key, const Database::Value& suite, const Database::Value& occupant) const {
    if (!suite) return;  // the booking is on the waiting list
    std::vector<Database::Value> values{occupant, suite};
    std::string list;
    for (const auto& voyage : event_.at(voyages_key)) {
      values.emplace_back(voyage.get<std::string>());
      list += fmt::format("{}${}", list.empty() ? "" : ", ", values.size());
    }
    database_.run(fmt::format("UPDATE suites SET booking = $1 WHERE suite = $2 AND voyage IN ({})", list), values);
  }

  Database& database_;
  const nlohmann::json& event_;
  const std::string index_;
};

constexpr std::chrono::milliseconds kMinBackoff{100}, kMaxBackoff{5000}, kInterruptPoll{20};

std::unique_ptr<Database> open_target(const std::string& target) {
  const std::size_t colon = std::min(target.find(':'), target.size());
  const std::string kind = target.substr(0, colon), rest = target.substr(std::min(colon + 1, target.size()));
  if (kind == "sqlite" && !rest.empty()) return open_sqlite(rest);
  if ((kind == "postgresql" || kind == "postgres") && !rest.empty())
    return open_postgresql(rest.starts_with("//") ? target : rest);
  throw UserError("--to: give sqlite:FILE, or postgresql://USER@HOST/DATABASE");
}

std::string name_in(std::string_view column) { return to_hex(as_bytes(column.substr(0, 8))); }

}  // namespace

void create_tables(Database& database) {
  for (const char* const statement : kSchema) database.run(statement);
}

void empty_tables(Database& database) {
  for (const std::string table : {"booking_voyages", "bookings", "suites", "voyages"})
    database.run("DELETE FROM " + table);
}

void apply_event(Database& database, std::string_view json, std::size_t index) {
  const auto event = nlohmann::json::parse(json, nullptr, false);
  if (!event.contains("voyages"))
    throw UserError("the follower's journal is damaged; remove 'followers' from the cluster directory");
  EventWriter(database, event, index).write();
}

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
    applied = 0;
    if (is_next) events([&](std::string_view event) { apply_event(*database_, event, applied++); });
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
  database_->run(
      "CREATE TABLE IF NOT EXISTS progress (one INTEGER PRIMARY KEY, cluster TEXT NOT NULL, slot BIGINT NOT NULL, "
      "name TEXT NOT NULL, version INTEGER NOT NULL)");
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
