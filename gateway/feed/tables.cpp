#include "gateway/feed/tables.hpp"

#include <fmt/format.h>

#include <array>
#include <nlohmann/json.hpp>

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

}  // namespace breakwater::feed
