#include "gateway/feed/journal.hpp"

#include <utility>

#include "core/text/whole_number.hpp"
#include "crypto/hash/digest.hpp"
#include "sdk/config/user_error.hpp"
#include "store/files/durable_tree.hpp"

namespace breakwater::feed {

namespace {

constexpr const char* kDamaged = "a follower's journal is damaged; start this program again to rebuild it";

// A row of the table `events` or `span`. `a` and `b` are an event's slot and index, or the two ends of the span. Each
// event holds the id of the one before it, and the span holds that of the newest, so a missing row is detected.
struct Row {
  std::uint64_t a, b;
  std::string_view text;
  EventId previous;
};
constexpr EventId kNoEvent{0, 0};

std::string sum_of(std::string_view a, std::string_view b, std::string_view c, std::string_view d) {
  return to_hex(ByteView(checksum({as_bytes(a), as_bytes(b), as_bytes(c), as_bytes(d)})).first(8));
}

Row checked(std::span<const std::string_view> row) {
  if (row[4] != sum_of(row[0], row[1], row[2], row[3])) throw UserError(kDamaged);
  return {whole_number(row[0]).value_or(0), whole_number(row[1]).value_or(0), row[2],
          EventId::parse(row[3]).value_or(kNoEvent)};
}

std::vector<Database::Value> values_of(const Row& row) {
  const std::string a = std::to_string(row.a), b = std::to_string(row.b), previous = row.previous.text();
  return {a, b, std::string(row.text), previous, sum_of(a, b, row.text, previous)};
}

}  // namespace

Journal::Journal(const std::filesystem::path& file) : file_(file), database_(open_sqlite(file)) {
  database_->run("PRAGMA synchronous = NORMAL");  // a loss of power may undo whole transactions since the last sync()
  database_->run(
      "CREATE TABLE IF NOT EXISTS events (slot INTEGER, place INTEGER, json TEXT, previous TEXT, sum TEXT, "
      "PRIMARY KEY (slot, place)) WITHOUT ROWID");
  database_->run(
      "CREATE TABLE IF NOT EXISTS span (one INTEGER PRIMARY KEY, gone_to INTEGER, last INTEGER, "
      "newest TEXT, sum TEXT)");
}

void Journal::copy_to(const std::filesystem::path& file) {
  create_sqlite_file(file);
  database_->run("VACUUM INTO $1", {file.string()});
  sync_tree(file);
}

// A checkpoint that copies the whole write-ahead log also syncs the file. An open read, also of another program, stops
// it early, perhaps before any sync, and only the result's row says so. The transactions are then made durable in the
// log. SQLite holds no lock on that file, so opening and closing it releases none.
void Journal::sync() {
  bool is_complete = false;
  database_->run("PRAGMA wal_checkpoint(PASSIVE)", {}, [&](std::span<const std::string_view> row) {
    const std::string_view is_busy = row[0], frames = row[1], copied_frames = row[2];
    is_complete = is_busy == "0" && copied_frames == frames;
    return true;
  });
  if (!is_complete) sync_tree(file_.string() + "-wal");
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

Journal::Head Journal::head() {
  Head head{{}, kNoEvent};
  database_->run("SELECT gone_to, last, '', newest, sum FROM span", {}, [&](std::span<const std::string_view> row) {
    const auto [pruned_to, last, no_text, newest] = checked(row);
    head = {{pruned_to, last}, newest};
    return false;
  });
  return head;
}

void Journal::walk(EventId after, EventId newest, const std::function<bool(EventId, std::string_view)>& take) {
  bool should_continue = true;
  const auto on_row = [&](std::span<const std::string_view> values) {
    const Row row = checked(values);
    if (row.previous > after) throw UserError(kDamaged);
    after = {row.a, row.b};
    return should_continue = take(after, row.text);
  };
  database_->run(
      "SELECT slot, place, json, previous, sum FROM events WHERE (slot, place) > ($1, $2) ORDER BY slot, place",
      {std::to_string(after.slot), std::to_string(after.index)}, on_row);
  if (should_continue && newest > after) throw UserError(kDamaged);
}

void Journal::check() {
  database_->run("PRAGMA quick_check", {}, [](std::span<const std::string_view> row) {
    if (row[0] != "ok") throw UserError(kDamaged);
    return true;
  });
  const Head kept = head();
  walk({kept.span.pruned_to}, kept.newest, [&](EventId id, std::string_view) {
    if (id > kept.newest) throw UserError(kDamaged);  // the span's row is missing or old
    return true;
  });
}

void Journal::save(const Span& now, EventId newest) {
  std::vector<Database::Value> values = values_of({now.pruned_to, now.last, "", newest});
  values.erase(values.begin() + 2);
  database_->run("REPLACE INTO span VALUES (1, $1, $2, $3, $4)", values);
}

void Journal::append(const std::vector<Line>& lines, const Span& before, const Span& now) {
  in_transaction([&] {
    const Head kept = head();
    if (kept.span != before) throw UserError("a follower's journal was replaced by another copy; it is filled again");
    EventId newest = kept.newest;
    const std::string insert = "INSERT INTO events VALUES ($1, $2, $3, $4, $5)";
    for (const auto& [id, json] : lines)
      database_->run(insert, values_of({id.slot, id.index, json, std::exchange(newest, id)}));
    if (now.pruned_to > 0) database_->run("DELETE FROM events WHERE slot <= $1", {std::to_string(now.pruned_to)});
    save(now, newest);
  });
}

void Journal::clear(const Span& now) {
  in_transaction([&] {
    database_->run("DELETE FROM events");
    save(now, kNoEvent);
  });
}

std::optional<Journal::Page> Journal::read(EventId after, std::size_t bytes, bool whole_slots) {
  if (is_gone()) *this = Journal(file_);
  Page page{.lines = {}, .end = after};
  in_transaction([&] {
    const Head kept = head();
    page.is_gone = kept.span.has_lost(after);
    if (page.is_gone) return;
    page.end = std::max(after, EventId{kept.span.last});
    std::size_t taken = 0;
    walk(after, kept.newest, [&](EventId id, std::string_view json) {
      if (taken >= bytes) {
        const EventId last = page.lines.back().id;
        if (id.slot != last.slot || !whole_slots) {
          page.end = id.slot == last.slot ? last : EventId{last.slot};
          return false;
        }
      }
      taken += json.size();
      page.lines.push_back({id, std::string(json)});
      return true;
    });
  });
  if (!page.is_gone && page.end <= after) return std::nullopt;
  return page;
}

}  // namespace breakwater::feed
