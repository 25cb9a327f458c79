#include "feed/journal.hpp"

#include <utility>

#include "crypto/digest.hpp"
#include "harbor/user_error.hpp"

namespace breakwater::feed {

namespace {

constexpr const char* kDamaged = "a follower's journal is damaged; start this again, and it is made anew";

std::string sum_of(std::string_view a, std::string_view b, std::string_view c) {
  return to_hex(ByteView(checksum({as_bytes(a), as_bytes(b), as_bytes(c)})).first(8));
}

// Returns the row's first two numbers. Its fourth value is the sum of the first three.
std::pair<std::uint64_t, std::uint64_t> checked(std::span<const std::string_view> row) {
  if (row[3] != sum_of(row[0], row[1], row[2])) throw UserError(kDamaged);
  return {parse_number(row[0]).value_or(0), parse_number(row[1]).value_or(0)};
}

std::vector<Database::Value> row_of(std::uint64_t a, std::uint64_t b, const std::string& c) {
  return {std::to_string(a), std::to_string(b), c, sum_of(std::to_string(a), std::to_string(b), c)};
}

}  // namespace

Journal::Journal(const std::filesystem::path& file) : database_(open_sqlite(file)) {
  database_->run(
      "CREATE TABLE IF NOT EXISTS events (slot INTEGER, place INTEGER, json TEXT, sum TEXT, PRIMARY KEY (slot, place)) "
      "WITHOUT "
      "ROWID");
  database_->run(
      "CREATE TABLE IF NOT EXISTS span (one INTEGER PRIMARY KEY, gone_to INTEGER, last INTEGER, line INTEGER, sum "
      "TEXT)");
}

void Journal::in_transaction(const std::function<void()>& work) {
  database_->run("BEGIN");
  try {
    work();
    database_->run("COMMIT");
  } catch (const std::runtime_error&) {
    database_->run("SAVEPOINT s");  // a full disk may have ended the transaction, and then ROLLBACK alone would fail
    database_->run("ROLLBACK");
    throw;
  }
}

Journal::Span Journal::span() {
  Span span;
  database_->run("SELECT gone_to, last, line, sum FROM span", {}, [&](std::span<const std::string_view> row) {
    const auto [gone_to, last] = checked(row);
    span = {gone_to, last, parse_number(row[2]).value_or(0)};
    return false;
  });
  return span;
}

void Journal::check() {
  database_->run("PRAGMA quick_check", {}, [](std::span<const std::string_view> row) {
    if (row[0] != "ok") throw UserError(kDamaged);
    return true;
  });
  database_->run("SELECT slot, place, json, sum FROM events", {}, [](std::span<const std::string_view> row) {
    checked(row);
    return true;
  });
  span();
}

void Journal::save(const Span& now) {
  database_->run("REPLACE INTO span VALUES (1, $1, $2, $3, $4)",
                 row_of(now.gone_to, now.last, std::to_string(now.line)));
}

void Journal::append(const std::vector<Line>& lines, const Span& now) {
  in_transaction([&] {
    for (const auto& [id, json] : lines)
      database_->run("INSERT INTO events VALUES ($1, $2, $3, $4)", row_of(id.slot, id.index, json));
    database_->run("DELETE FROM events WHERE slot <= $1", {std::to_string(now.gone_to)});
    save(now);
  });
}

void Journal::clear(const Span& now) {
  in_transaction([&] {
    database_->run("DELETE FROM events");
    save(now);
  });
}

Journal::Page Journal::read(EventId after, std::size_t bytes, bool whole_slots) {
  Page page{.lines = {}, .end = after};
  in_transaction([&] {
    const Span kept = span();
    page.is_gone = kept.has_lost(after);
    if (page.is_gone) return;
    page.end = std::max(after, EventId{kept.last});
    std::size_t taken = 0;
    const auto take = [&](std::span<const std::string_view> row) {
      const auto [slot, index] = checked(row);
      const EventId id{slot, index};
      if (taken >= bytes) {
        const EventId last = page.lines.back().id;
        if (id.slot != last.slot || !whole_slots) {
          page.end = id.slot == last.slot ? last : EventId{last.slot};
          return false;
        }
      }
      taken += row[2].size();
      page.lines.push_back({id, std::string(row[2])});
      return true;
    };
    database_->run("SELECT slot, place, json, sum FROM events WHERE (slot, place) > ($1, $2) ORDER BY slot, place",
                   {std::to_string(after.slot), std::to_string(after.index)}, take);
  });
  return page;
}

}  // namespace breakwater::feed
