#include "gateway/feed/journal.hpp"

#include <utility>

#include "core/text/whole_number.hpp"
#include "crypto/hash/digest.hpp"
#include "sdk/config/user_error.hpp"
#include "store/files/durable_tree.hpp"

namespace breakwater::feed {

namespace {

constexpr const char* kDamaged =
    "a follower's journal is damaged; a gateway rebuilds it now, and `changes` at its next start";

// A row of any table. `a` and `b` are an event's slot and index, the two ends of the span, or a slot and its mark. Each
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
  database_->run("CREATE TABLE IF NOT EXISTS marks (slot INTEGER PRIMARY KEY, mark INTEGER, sum TEXT)");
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

  std::uint64_t next = kept.span.pruned_to;
  database_->run("SELECT slot, mark, '', '', sum FROM marks ORDER BY slot", {},
                 [&](std::span<const std::string_view> row) {
                   if (checked(row).a != next || next > kept.span.last) throw UserError(kDamaged);
                   ++next;
                   return true;
                 });
}

void Journal::add_mark(std::uint64_t slot, Mark mark) {
  const std::string a = std::to_string(slot), b = std::to_string(mark);
  database_->run("INSERT INTO marks VALUES ($1, $2, $3)", {a, b, sum_of(a, b, "", "")});
}

Mark Journal::mark_at(std::uint64_t slot) {
  std::optional<Mark> mark;
  database_->run("SELECT slot, mark, '', '', sum FROM marks WHERE slot = $1", {std::to_string(slot)},
                 [&](std::span<const std::string_view> row) { return (mark = checked(row).b).has_value(); });
  if (!mark) throw UserError(kDamaged);
  return *mark;
}

void Journal::add_missing_marks(const std::function<Mark(std::uint64_t, Mark)>& mark_of_slot) {
  const Span kept = span();
  std::optional<std::uint64_t> marked_to;
  database_->run("SELECT max(slot) FROM marks", {},
                 [&](std::span<const std::string_view> row) { return (marked_to = whole_number(row[0])).has_value(); });
  if (marked_to == kept.last) return;
  in_transaction([&] {
    Mark mark = marked_to ? mark_at(*marked_to) : kNoMark;
    for (std::uint64_t slot = marked_to ? *marked_to + 1 : kept.pruned_to; slot <= kept.last; ++slot)
      add_mark(slot, mark = mark_of_slot(slot, mark));
  });
}

void Journal::save(const Span& now, EventId newest) {
  std::vector<Database::Value> values = values_of({now.pruned_to, now.last, "", newest});
  values.erase(values.begin() + 2);
  database_->run("REPLACE INTO span VALUES (1, $1, $2, $3, $4)", values);
}

void Journal::append(const std::vector<Line>& lines, const std::vector<Mark>& marks, const Span& before,
                     const Span& now) {
  in_transaction([&] {
    const Head kept = head();
    if (kept.span != before) throw UserError("a follower's journal was replaced by another copy; it is filled again");
    EventId newest = kept.newest;
    const std::string insert = "INSERT INTO events VALUES ($1, $2, $3, $4, $5)";
    for (const auto& [id, json] : lines)
      database_->run(insert, values_of({id.slot, id.index, json, std::exchange(newest, id)}));
    for (std::uint64_t slot = before.last; const Mark mark : marks) add_mark(++slot, mark);
    if (now.pruned_to > 0) {
      database_->run("DELETE FROM events WHERE slot <= $1", {std::to_string(now.pruned_to)});
      database_->run("DELETE FROM marks WHERE slot < $1", {std::to_string(now.pruned_to)});
    }
    save(now, newest);
  });
}

void Journal::clear(const Span& now) {
  in_transaction([&] {
    database_->run("DELETE FROM events");
    database_->run("DELETE FROM marks");
    add_mark(now.last, kNoMark);
    save(now, kNoEvent);
  });
}

Journal::Standing Journal::standing_in(const Span& span, const Position& position) {
  const std::uint64_t slot = position.id.slot;
  const bool can_compare = position.mark != kNoMark && slot >= span.pruned_to && slot <= span.last;
  const Mark own = can_compare ? mark_at(slot) : position.mark;
  if (own != position.mark) return own == kNoMark ? Standing::gone : Standing::other_history;
  return span.has_lost(position.id) ? Standing::gone : Standing::known;
}

Journal::Standing Journal::standing_of(const Position& position) {
  if (is_gone()) *this = Journal(file_);
  Standing standing{};
  in_transaction([&] { standing = standing_in(span(), position); });
  return standing;
}

std::optional<std::string> Journal::json_at(EventId id) {
  std::optional<std::string> found;
  walk(id.index > 0 ? EventId{id.slot, id.index - 1} : EventId{id.slot - 1}, kNoEvent,
       [&](EventId, std::string_view json) { return !(found = json).has_value(); });
  return found;
}

// An event's line has the time of its slot, so it too tells histories apart.
bool Journal::supersedes(Journal& other) {
  const EventId newest = other.head().newest;
  return newest == kNoEvent || (newest.slot > span().pruned_to && json_at(newest) == other.json_at(newest));
}

std::optional<Journal::Page> Journal::read(const Position& after, std::size_t bytes, bool whole_slots) {
  if (is_gone()) *this = Journal(file_);
  Page page{.lines = {}, .end = after};
  in_transaction([&] {
    const Head kept = head();
    page.standing = standing_in(kept.span, after);
    if (page.standing != Standing::known || after.id >= EventId{kept.span.last}) return;

    std::size_t taken = 0;
    Position last;
    page.end = {{kept.span.last}, mark_at(kept.span.last)};
    walk(after.id, kept.newest, [&](EventId id, std::string_view json) {
      const bool is_same_slot = id.slot == last.id.slot;
      if (taken >= bytes && (!is_same_slot || !whole_slots)) {
        page.end = is_same_slot ? last : Position{{last.id.slot}, last.mark};
        return false;
      }
      taken += json.size();
      last = {id, is_same_slot ? last.mark : mark_at(id.slot)};
      page.lines.push_back({with_mark(id, last.mark), with_id(json, with_mark(id, last.mark))});
      return true;
    });
  });
  if (page.standing == Standing::known && page.end.id <= after.id) return std::nullopt;
  return page;
}

}  // namespace breakwater::feed
