#include "gateway/feed/tables.hpp"

#include <algorithm>
#include <array>
#include <future>
#include <ranges>
#include <utility>

#include "gateway/feed/row_batch.hpp"
#include "gateway/feed/table_event.hpp"

namespace breakwater::feed {

namespace {

// Folds events into the rows that they change, and writes those in a few statements.
class TableWriter {
 public:
  explicit TableWriter(Database& database) : database_(database) {}

  // `place` orders the events of one slot.
  void apply(std::string_view json, std::size_t place) {
    constexpr std::size_t kMaxHeldBytes = std::size_t{24} << 20;
    event_ = parse_table_event(json);
    place_ = std::to_string(place);

    const std::string_view type = *event_.type;
    if (type == "opened" || type == "extended") add_suites();
    else if (type == "closed") close_voyage();
    else if (type.starts_with("suite_")) set_closed(type == "suite_closed");
    else if (type == "changed") move_booking();
    else if (type == "cancelled" || type == "hold_expired") end_booking(type);
    else keep_booking(type == "waitlisted" ? "waiting" : type == "prolonged" ? "held" : type);

    if (std::ranges::fold_left(batches() | std::views::transform(&RowBatch::bytes), 0UZ, std::plus{}) >= kMaxHeldBytes)
      write_in_background();
  }

  void flush() { take_rows()(); }

 private:
  using Value = RowBatch::Value;
  using enum RowBatch::Keeps;

  // The database works while the next events are parsed.
  void write_in_background() { writing_ = std::async(std::launch::async, take_rows()); }

  // Waits until the database is free. Returns a function that writes the rows that are held now.
  std::function<void()> take_rows() {
    if (writing_.valid()) writing_.get();
    std::vector<RowBatch> all;
    for (RowBatch* batch : batches()) all.push_back(batch->take());
    return [this, all = std::move(all)]() mutable {
      for (RowBatch& batch : std::exchange(all, {})) std::move(batch).write(database_);
    };
  }

  // In the order of writing. An event that must override a later batch erases its rows there.
  std::array<RowBatch*, 8> batches() {
    return {&new_voyages_,    &new_suites_,     &closed_suites_,    &occupants_,
            &saved_bookings_, &moved_bookings_, &released_voyages_, &taken_voyages_};
  }

  void add_suites() {
    new_voyages_.add({event_.voyage});
    for (const std::string& suite : event_.suites) new_suites_.add({event_.voyage, suite, event_.suite_class});
  }

  void set_closed(bool is_closed) { closed_suites_.add({event_.voyage, event_.suite, is_closed ? "1" : "0"}); }

  // The voyage's rows in `suites` stay as a record. A booking that has other voyages gets a new first voyage.
  void close_voyage() {
    flush();
    const std::vector<Database::Value> voyage{event_.voyage};
    database_.run("INSERT INTO voyages VALUES ($1, TRUE) ON CONFLICT (voyage) DO UPDATE SET closed = TRUE", voyage);
    database_.run("DELETE FROM booking_voyages WHERE voyage = $1", voyage);
    database_.run(
        "UPDATE bookings SET (voyage, class) = (SELECT s.voyage, s.class FROM booking_voyages v JOIN suites s "
        "USING (voyage) WHERE v.booking = bookings.booking AND s.suite = bookings.suite ORDER BY v.position LIMIT 1) "
        "WHERE voyage = $1 AND EXISTS (SELECT 1 FROM booking_voyages v WHERE v.booking = bookings.booking)",
        voyage);
  }

  void keep_booking(std::string_view state) {
    save_booking(state, event_.hold_expires);
    take_voyages();
  }

  void end_booking(std::string_view state) {
    release_voyages(event_.voyages, event_.suite);
    save_booking(state, std::nullopt);
  }

  void move_booking() {
    release_voyages(event_.from_voyages, event_.from_suite);
    moved_bookings_.add(
        {event_.booking, event_.voyage, event_.suite_class, event_.suite, event_.time, event_.slot, place_});
    take_voyages();
  }

  // An id can be used again after its booking has ended. The new booking then takes the row.
  void save_booking(std::string_view state, Value hold_expires) {
    moved_bookings_.erase(booking());
    saved_bookings_.add({booking(), event_.voyage, event_.suite_class, event_.suite, state, event_.client, hold_expires,
                         event_.time, event_.slot, place_});
  }

  void take_voyages() {
    for (std::size_t position = 0; const std::string& voyage : event_.voyages)
      taken_voyages_.add({booking(), voyage, std::to_string(++position)});
    set_occupant(event_.voyages, event_.suite, booking());
  }

  void release_voyages(const std::vector<std::string>& voyages, Value suite) {
    taken_voyages_.erase(booking());
    released_voyages_.add({booking()});
    set_occupant(voyages, suite, std::nullopt);
  }

  void set_occupant(const std::vector<std::string>& voyages, Value suite, Value occupant) {
    if (!suite) return;  // the booking is on the waiting list
    for (const std::string& voyage : voyages) occupants_.add({voyage, suite, occupant});
  }

  std::string_view booking() const { return Value(event_.booking).value_or(""); }

  Database& database_;
  TableEvent event_;
  std::string place_;

  // Before ON CONFLICT, SQLite needs a WHERE.
  RowBatch new_voyages_{1, 1, last,
                        "INSERT INTO voyages SELECT column1, FALSE FROM {} WHERE TRUE ON CONFLICT DO NOTHING"};
  RowBatch new_suites_{3, 2, last, "INSERT INTO suites SELECT column1, column2, column3, FALSE, NULL FROM {}"};
  RowBatch closed_suites_{
      3, 2, last, "UPDATE suites SET closed = (column3 = '1') FROM {} WHERE voyage = column1 AND suite = column2"};
  RowBatch occupants_{3, 2, last,
                      "UPDATE suites SET booking = column3 FROM {} WHERE voyage = column1 AND suite = column2"};
  RowBatch saved_bookings_{
      10, 1, last,
      "INSERT INTO bookings SELECT column1, column2, column3, column4, column5, column6, column7, column8, "
      "CAST(column9 AS BIGINT), CAST(column10 AS BIGINT) FROM {} WHERE TRUE ON CONFLICT (booking) DO UPDATE SET "
      "voyage = excluded.voyage, class = excluded.class, suite = excluded.suite, state = excluded.state, "
      "client = excluded.client, hold_expires = excluded.hold_expires, changed_at = excluded.changed_at, "
      "slot = excluded.slot, place = excluded.place"};
  RowBatch moved_bookings_{
      7, 1, last,
      "UPDATE bookings SET voyage = column2, class = column3, suite = column4, changed_at = column5, "
      "slot = CAST(column6 AS BIGINT), place = CAST(column7 AS BIGINT) FROM {} WHERE booking = column1"};
  RowBatch released_voyages_{1, 1, last, "DELETE FROM booking_voyages WHERE booking IN (SELECT column1 FROM {})"};
  RowBatch taken_voyages_{
      3, 2, first,
      "INSERT INTO booking_voyages SELECT column1, column2, CAST(column3 AS INTEGER) FROM {} WHERE TRUE "
      "ON CONFLICT DO NOTHING"};
  std::future<void> writing_;  // it comes last, because its destructor waits for a thread that uses the others
};

}  // namespace

void create_tables(Database& database) {
  database.run("CREATE TABLE voyages (voyage TEXT PRIMARY KEY, closed BOOLEAN NOT NULL)");
  database.run(
      "CREATE TABLE suites (voyage TEXT NOT NULL, suite TEXT NOT NULL, class TEXT NOT NULL, closed BOOLEAN NOT NULL, "
      "booking TEXT, PRIMARY KEY (voyage, suite)) " +
      database.options_for_updates());
  database.run(
      "CREATE TABLE bookings (booking TEXT PRIMARY KEY, voyage TEXT NOT NULL, class TEXT NOT NULL, suite TEXT, "
      "state TEXT NOT NULL, client TEXT, hold_expires TEXT, changed_at TEXT NOT NULL, slot BIGINT NOT NULL, "
      "place BIGINT NOT NULL)");
  database.run(
      "CREATE TABLE booking_voyages (booking TEXT NOT NULL, voyage TEXT NOT NULL, position INTEGER NOT NULL, "
      "PRIMARY KEY (booking, voyage))");
  database.run("CREATE INDEX bookings_of_voyage ON bookings (voyage)");
  database.run("CREATE INDEX booking_voyages_of_voyage ON booking_voyages (voyage)");
}

void empty_tables(Database& database) {
  for (const std::string table : {"booking_voyages", "bookings", "suites", "voyages"})
    database.run("DELETE FROM " + table);
}

std::size_t apply_events(Database& database, const Events& events) {
  TableWriter writer(database);
  std::size_t applied = 0;
  events([&](std::string_view event) { writer.apply(event, applied++); });
  writer.flush();
  return applied;
}

}  // namespace breakwater::feed
