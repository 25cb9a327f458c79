#include "app/feed/read_model.hpp"

#include <array>
#include <nlohmann/json.hpp>

#include "app/feed/event_text.hpp"
#include "crypto/box.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater::feed {

namespace {

// A number can be used again after its voyage has closed, so a booking's key includes the voyage.
constexpr std::array kTables = {
    "CREATE TABLE IF NOT EXISTS progress (one INTEGER PRIMARY KEY, cluster TEXT NOT NULL, slot BIGINT NOT NULL, "
    "line BIGINT NOT NULL, name TEXT NOT NULL)",
    "CREATE TABLE IF NOT EXISTS voyages (voyage TEXT PRIMARY KEY, closed BOOLEAN NOT NULL)",
    "CREATE TABLE IF NOT EXISTS suites (voyage TEXT NOT NULL, suite TEXT NOT NULL, class TEXT NOT NULL, "
    "closed BOOLEAN NOT NULL, booking BIGINT, PRIMARY KEY (voyage, suite))",
    "CREATE TABLE IF NOT EXISTS bookings (booking BIGINT NOT NULL, voyage TEXT NOT NULL, class TEXT NOT NULL, suite "
    "TEXT, "
    "state TEXT NOT NULL, client TEXT, hold_expires TEXT, changed_at TEXT NOT NULL, slot BIGINT NOT NULL, "
    "place BIGINT NOT NULL, PRIMARY KEY (booking, voyage))",
    "CREATE INDEX IF NOT EXISTS bookings_of_voyage ON bookings (voyage)"};

std::unique_ptr<Database> open_target(const std::string& target) {
  const std::size_t colon = std::min(target.find(':'), target.size());
  const std::string kind = target.substr(0, colon), rest = target.substr(std::min(colon + 1, target.size()));
  if (kind == "sqlite" && !rest.empty()) return open_sqlite(rest);
  if ((kind == "postgresql" || kind == "postgres") && !rest.empty())
    return open_postgresql(rest.starts_with("//") ? target : rest);
  throw UserError("--to: give sqlite:FILE, or postgresql://USER@HOST/DATABASE");
}

}  // namespace

ReadModel::ReadModel(const std::string& target, const std::string& group) : database_(open_target(target)) {
  for (const char* const table : kTables) database_->run(table);
  database_->run("INSERT INTO progress VALUES (1, $1, 0, 0, $2) ON CONFLICT DO NOTHING",
                 {group, to_hex(random_bytes(4))});
  // An update waits for the last transaction of a process that was just killed.
  database_->run("UPDATE progress SET one = 1");
  database_->run("SELECT cluster, slot, line, name FROM progress", {}, [&](std::span<const std::string_view> row) {
    if (row[0] != group) throw UserError("--to: this database holds the bookings of another group; name an empty one");
    slot_ = parse_number(row[1]).value_or(0);
    timeline_ = parse_number(row[2]).value_or(0);
    name_ = to_hex(as_bytes(row[3].substr(0, 8)));
    return true;
  });
}

void ReadModel::advance(const std::vector<std::string_view>& events, std::uint64_t slot, std::uint64_t timeline) {
  database_->run("BEGIN");
  bool is_ours = false;
  database_->run("UPDATE progress SET slot = $1, line = $2 WHERE slot = $3 RETURNING slot",
                 {std::to_string(slot), std::to_string(timeline), std::to_string(slot_)},
                 [&](std::span<const std::string_view>) { return is_ours = true; });
  if (!is_ours) throw UserError("--to: another process writes to this database; one is enough");
  for (std::size_t place = 0; place < events.size(); ++place) apply(events[place], place);
  database_->run("COMMIT");
  slot_ = slot;
  timeline_ = timeline;
}

void ReadModel::apply(std::string_view json, std::size_t place) {
  const auto event = nlohmann::json::parse(json, nullptr, false);
  if (!event.is_object())
    throw UserError("the follower's journal is damaged; remove 'followers' from the cluster directory");
  const auto text = [&](const char* key) -> Database::Value {
    const auto found = event.find(key);
    if (found == event.end() || found->is_null()) return std::nullopt;
    return found->is_string() ? found->get<std::string>()
                              : std::to_string(found->get<std::int64_t>());  // BIGINT has a sign
  };
  const std::string type = text("type").value_or("");
  const Database::Value voyage = text("voyage"), suite = text("suite"), booking = text("booking");
  const auto set_occupant = [&](const Database::Value& of_voyage, const Database::Value& name,
                                const Database::Value& occupant) {
    if (name)
      database_->run("UPDATE suites SET booking = $1 WHERE voyage = $2 AND suite = $3", {occupant, of_voyage, name});
  };
  if (type == "opened" || type == "extended") {
    database_->run("INSERT INTO voyages VALUES ($1, FALSE) ON CONFLICT DO NOTHING", {voyage});
    for (const auto& name : event.at("suites"))
      database_->run("INSERT INTO suites VALUES ($1, $2, $3, FALSE, NULL)",
                     {voyage, name.get<std::string>(), text("class")});
  } else if (type == "closed") {
    database_->run("INSERT INTO voyages VALUES ($1, TRUE) ON CONFLICT (voyage) DO UPDATE SET closed = TRUE", {voyage});
  } else if (type.starts_with("suite_")) {
    database_->run("UPDATE suites SET closed = $1 WHERE voyage = $2 AND suite = $3",
                   {type == "suite_closed" ? "1" : "0", voyage, suite});
  } else if (type == "changed") {
    if (text("from_voyage") != voyage)
      database_->run("DELETE FROM bookings WHERE booking = $1 AND voyage = $2", {booking, voyage});
    database_->run(
        "UPDATE bookings SET voyage = $1, class = $2, suite = $3, changed_at = $4, slot = $5, place = $6 "
        "WHERE booking = $7 AND voyage = $8",
        {voyage, text("class"), suite, text("time"), text("slot"), std::to_string(place), booking,
         text("from_voyage")});
    set_occupant(text("from_voyage"), text("from_suite"), std::nullopt);
    set_occupant(voyage, suite, booking);
  } else {
    const bool ends = type == "cancelled" || type == "hold_expired";
    database_->run(
        "INSERT INTO bookings VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10) ON CONFLICT (booking, voyage) DO UPDATE "
        "SET class = $3, suite = $4, state = $5, client = $6, hold_expires = $7, changed_at = $8, slot = $9, place = "
        "$10",
        {booking, voyage, text("class"), suite, type == "waitlisted" ? "waiting" : type, text("client"),
         ends ? std::nullopt : text("hold_expires"), text("time"), text("slot"), std::to_string(place)});
    set_occupant(voyage, suite, ends ? std::nullopt : booking);
  }
}

}  // namespace breakwater::feed
