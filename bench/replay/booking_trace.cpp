#include "bench/replay/booking_trace.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cmath>
#include <ranges>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "admin/progress.hpp"
#include "bench/replay/cancelled_stays.hpp"
#include "booking/limits.hpp"
#include "booking/names.hpp"
#include "booking/new_names.hpp"
#include "core/text/plural.hpp"
#include "core/text/printable.hpp"
#include "crypto/hash/digest.hpp"
#include "crypto/hash/keyed_hash.hpp"
#include "lab/csv/cells.hpp"
#include "lab/csv/date_table.hpp"
#include "lab/csv/name_table.hpp"

namespace breakwater {

// Holds what is needed only until the last line is read.
class Trace::Reader {
 public:
  Reader(Trace& trace, CsvReader& file, const ColumnHeadings& headings)
      : trace_(trace), file_(file), columns_(find_trace_columns(file, headings)) {}

  void read_all() {
    trace_.has_stays_ = columns_.arrival.has_value();
    expect_no_booking_in_title();
    ProgressLine progress("lines read", std::nullopt);
    while (file_.next(record_)) {
      if (record_.cells == columns_.header.cells || is_sum()) continue;  // joined exports repeat their header
      trace_.rows_.push_back(read_row());
      if (trace_.size() % kRowsPerProgress != 0) continue;
      const auto percent = file_.percent_read();
      progress.show(record_.line, percent ? fmt::format("{} % of the file", *percent) : "");
    }

    expect_cancellations();
    trace_.days_ = dates_.settle();
    for (Row& row : trace_.rows_) row.time += trace_.days_[row.day].time_since_epoch();
    if (trace_.has_stays_) count_nights();
    trace_.voyages_ = std::move(voyages_).names();
    trace_.classes_ = std::move(classes_).names();
  }

 private:
  static constexpr std::size_t kRowsPerProgress = 4096;
  static constexpr std::uint32_t kNoDeparture = UINT32_MAX;
  static constexpr std::size_t kMaxClassBytes = booking::kMaxNameBytes - 2;         // its first suite is named CLASS-1
  static constexpr std::string_view kActions[] = {"reserve", "confirm", "cancel"};  // as Action

  UserError mistake(const std::string& what) const { return file_.error_at(record_.line, what); }

  // A spreadsheet may have sorted the header in among the bookings.
  void expect_no_booking_in_title() const {
    for (const CsvRecord& above : file_.title()) {
      const auto has_date = [&](std::size_t column) { return is_date(above.cell(column)); };
      const bool is_booking = trace_.has_stays_ ? has_date(*columns_.arrival)
                                                : std::ranges::contains(kActions, folded(above.cell(*columns_.action)));
      if (above.width() < columns_.needed_cells || !has_date(*columns_.date) || !is_booking) continue;
      throw file_.error_at(above.line, fmt::format("this line looks like a booking, but the header is in line {}; move "
                                                   "the header above it, or remove it",
                                                   columns_.header.line));
    }
  }

  // Whether this is a line of totals, which has that word in its first cell, and no date.
  bool is_sum() const {
    static constexpr std::string_view kWords[] = {"total", "totals", "grandtotal",  "totalresult",   "sum",
                                                  "summe", "gesamt", "gesamtsumme", "gesamtergebnis"};
    const std::string& first = *std::ranges::find_if_not(record_.cells, &std::string::empty);
    const std::string_view date = record_.cell(*columns_.date);
    if (date.find_first_of("0123456789") != std::string_view::npos) return false;
    return std::ranges::contains(kWords, folded(first.substr(0, first.find(':'))));
  }

  // An export of events may give each line the booking's final state. That is right if another line cancels it.
  void note_if_cancelled(const Row& row) {
    const std::optional<std::size_t> column = row.action == Action::reserve ? cancelled_.find(record_) : std::nullopt;
    if (!column) return;
    called_cancelled_.emplace_back(trace_.size(), *column);
    if (!trace_.has_stays_) return;
    throw mistake(
        fmt::format("the column {} says {}, so this stay did not take place, but each stay would take a suite; "
                    "remove such lines, or remove that column to book them all",
                    cell_in_words(columns_.header.cells[*column]), cell_in_words(record_.cell(*column))));
  }

  void expect_cancellations() const {
    std::unordered_set<std::string_view> cancelled;
    for (const Row& row : trace_.rows_) {
      if (!called_cancelled_.empty() && row.action == Action::cancel) cancelled.insert(trace_.id_in(row));
    }
    for (const auto& [index, column] : called_cancelled_) {
      const Row& row = trace_.rows_[index];
      if (cancelled.contains(trace_.id_in(row))) continue;
      throw file_.error_at(row.line, fmt::format("the column {} says that this booking was cancelled, but no line "
                                                 "cancels it; add that line, or remove this one",
                                                 cell_in_words(columns_.header.cells[column])));
    }
  }

  // An export may leave out the empty cells at the end of each line. So only a line that is shorter than all before it
  // shows that it was cut.
  void expect_not_cut() {
    const std::size_t cells = record_.cells.size();
    if (!file_.has_line_end() && cells < fewest_cells_) {
      throw mistake(
          fmt::format("the file ends within this line, after {} of {} fields; get the whole file, or add the "
                      "missing separators",
                      cells, fewest_cells_));
    }
    fewest_cells_ = std::min(fewest_cells_, cells);
  }

  // Two files that differ only in their guests are different files. A spreadsheet changes the spelling of numbers and
  // dates, so a number counts by its value. A date does not count, because its value may be ambiguous.
  std::uint32_t sum_of_other_cells() const {
    std::uint64_t sum = 0;
    for (const std::size_t column : columns_.others) {
      const std::string_view cell = record_.cell(column);
      const bool has_digit = cell.find_first_of("0123456789") != std::string_view::npos;
      if (has_digit && is_date(cell)) continue;
      const std::optional<double> number = has_digit ? decimal_number(cell) : std::nullopt;
      std::string key;
      for (const char c : number ? fmt::to_string(*number) : std::string(cell)) {
        const auto byte = static_cast<unsigned char>(c);
        if (std::isalnum(byte) != 0 || byte > '~') key += static_cast<char>(std::tolower(byte));
      }
      if (key == "wahr" || key == "falsch") key = key == "wahr" ? "true" : "false";
      if (!key.empty()) sum += short_hash(ShortHashKey{}, as_bytes(key));
    }
    return static_cast<std::uint32_t>(sum);
  }

  Row read_row() {
    expect_not_cut();
    if (record_.width() > columns_.header.cells.size() || record_.cells.size() < columns_.needed_cells) {
      throw mistake(fmt::format("this line has {}, but the header has {}; correct or remove it",
                                plural(record_.cells.size(), "field"), columns_.header.cells.size()));
    }
    const auto [day, time] =
        dates_.add_moment(record_.cells[*columns_.date], trace_.has_stays_ ? "booked" : "date", record_.line);
    Row row{};
    row.time = time;
    row.other_cells = sum_of_other_cells();
    row.day = day;
    row.line = static_cast<std::uint32_t>(record_.line);
    if (trace_.has_stays_) read_stay(row);
    else read_event(row);
    note_if_cancelled(row);
    row.suite_class = read_name(classes_, *columns_.suite_class, "class", kMaxClassBytes);
    return row;
  }

  std::uint32_t read_name(NameTable& names, std::size_t column, std::string_view noun, std::size_t max_bytes) const {
    const std::string& name = record_.cells[column];
    if (!booking::is_name(name) || name.size() > max_bytes) {
      throw mistake(fmt::format("the {} must be a name of 1 to {} bytes without control characters, but is {}", noun,
                                max_bytes, cell_in_words(name)));
    }
    if (booking::is_dot_segment(name)) throw mistake(booking::kDotNameRefusal);  // `replay` would open it
    return names.add(name, record_.line);
  }

  Action read_action() const {
    const std::string& given = record_.cells[*columns_.action];
    const auto* found = std::ranges::find(kActions, given);
    if (found == std::end(kActions)) found = std::ranges::find(kActions, folded(given));
    if (found == std::end(kActions))
      throw mistake("the action must be reserve, confirm or cancel, but is " + cell_in_words(given));
    return static_cast<Action>(found - kActions);
  }

  void read_event(Row& row) {
    const std::string& id = record_.cells[*columns_.booking];
    if (!booking::is_booking_id(id))
      throw mistake("the booking must be 1 to 64 characters of A-Za-z0-9._-, but is " + cell_in_words(id));
    if (!trace_.id_prefix_.empty() && !booking::is_booking_id(trace_.id_prefix_ + id))
      throw mistake("with --id-prefix, this booking has more than 64 characters; give a shorter prefix");
    row.action = read_action();
    if (row.action == Action::reserve && booking::is_dot_segment(id)) throw mistake(booking::kDotNameRefusal);
    row.voyage = read_name(voyages_, *columns_.voyage, "voyage", booking::kMaxNameBytes);
    row.id = static_cast<std::uint32_t>(trace_.ids_.size());
    row.id_bytes = static_cast<std::uint8_t>(id.size());
    trace_.ids_ += id;
  }

  std::string_view second_length() const { return columns_.second_length ? record_.cell(*columns_.second_length) : ""; }

  void read_stay(Row& row) {
    row.id = static_cast<std::uint32_t>(trace_.size() + 1);
    row.arrival = dates_.add_day(record_.cells[*columns_.arrival], "arrival", record_.line);
    row.departure = kNoDeparture;
    if (columns_.departure) {
      row.departure = dates_.add_day(record_.cells[*columns_.departure], "departure", record_.line);
      if (counts_as_length(decimal_number(second_length()).has_value())) read_nights(row, second_length());
      return;
    }

    if (counts_as_length(is_date(second_length())))
      row.departure = dates_.add_day(second_length(), "departure", record_.line);
    read_nights(row, record_.cells[*columns_.nights]);
  }

  // A column "departure" may also name a port. Once a line has a length there, each cell must be one, or empty.
  bool counts_as_length(bool is_readable) {
    has_seen_second_length_ |= is_readable;
    return has_seen_second_length_ && !second_length().empty();
  }

  void read_nights(Row& row, std::string_view cell) {
    const double nights = decimal_number(cell).value_or(0);
    if (nights < 1 || std::trunc(nights) < nights) {
      throw mistake(fmt::format("nights must be a whole number from 1 to {}, but is {}", booking::kMaxVoyagesPerBooking,
                                cell_in_words(cell)));
    }
    set_nights(row, nights);
  }

  // Each night takes time, and may open a voyage, so a short file of long stays has a limit too.
  void set_nights(Row& row, double nights) {
    constexpr std::uint64_t kMaxNights = 20'000'000;
    static_assert(booking::kMaxVoyagesPerBooking <= UINT8_MAX);
    if (nights > booking::kMaxVoyagesPerBooking) {
      throw file_.error_at(
          row.line, fmt::format("this stay has {} nights, but the limit is {}; split it into shorter stays", nights,
                                booking::kMaxVoyagesPerBooking));
    }
    row.nights = static_cast<std::uint8_t>(nights);
    all_nights_ += row.nights;
    if (all_nights_ > kMaxNights)
      throw file_.error_at(row.line,
                           "the stays up to here have more than 20,000,000 nights, the limit; shorten the file");
  }

  void count_nights() {
    for (Row& row : trace_.rows_) {
      if (row.departure == kNoDeparture) continue;
      const std::chrono::sys_days arrival = trace_.days_[row.arrival], departure = trace_.days_[row.departure];
      if (departure <= arrival) {
        throw file_.error_at(row.line, fmt::format("the departure, {}, is not after the arrival, {}; correct or remove "
                                                   "the line",
                                                   iso_date(departure), iso_date(arrival)));
      }
      const std::int64_t nights = (departure - arrival).count();
      if (row.nights == 0) set_nights(row, static_cast<double>(nights));
      if (row.nights == nights) continue;
      throw file_.error_at(row.line,
                           fmt::format("this stay has {}, but there are {} from the arrival, {}, to the "
                                       "departure, {}; correct one of them",
                                       plural(row.nights, "night"), nights, iso_date(arrival), iso_date(departure)));
    }
  }

  Trace& trace_;
  CsvReader& file_;
  const TraceColumns columns_;
  const CancelledStays cancelled_{columns_.header, columns_.others};
  std::vector<std::pair<std::size_t, std::size_t>> called_cancelled_;  // rows, and the column that says so
  std::size_t fewest_cells_ = columns_.header.width();
  bool has_seen_second_length_ = false;
  CsvRecord record_;
  DateTable dates_{file_};
  NameTable voyages_{file_, "voyage"}, classes_{file_, "class"};
  std::uint64_t all_nights_ = 0;
};

Trace::Trace(CsvReader file, const TraceOptions& options) : id_prefix_(options.id_prefix.value_or("")) {
  Reader(*this, file, options.headings).read_all();
  sort_by_time(file.name());
  number_changed_bookings();
  take_digests();
  if (has_stays_ && !options.id_prefix) id_prefix_ = fmt::format("stay-{}-", order_);
}

void Trace::number_changed_bookings() {
  std::unordered_map<std::string_view, std::uint32_t> numbers;
  for (const Row& row : rows_) {
    if (row.action != Action::reserve) numbers.try_emplace(id_in(row), numbers.size() + 1);
  }
  if (numbers.empty()) return;
  for (const Row& row : rows_) {
    const auto found = numbers.find(id_in(row));
    changed_bookings_.push_back(found == numbers.end() ? 0 : found->second);
  }
}

std::optional<std::uint32_t> Trace::changed_booking(std::size_t index) const {
  const std::uint32_t number = changed_bookings_.empty() ? 0 : changed_bookings_[index];
  return number == 0 ? std::nullopt : std::optional(number);
}

// The name is a sum over the lines, and the order a chain.
void Trace::take_digests() {
  std::uint64_t sum = 0, chain = 0;
  for (const Row& row : rows_) {
    Writer line;
    line.u64(row.time.count())
        .u8(std::to_underlying(row.action))
        .u32(row.other_cells)
        .blob(as_bytes(classes_[row.suite_class]));
    if (has_stays_) line.u64(days_[row.arrival].time_since_epoch().count()).u8(row.nights);
    else line.blob(as_bytes(voyages_[row.voyage])).blob(as_bytes(id_in(row)));
    sum += short_hash(ShortHashKey{}, line.bytes());
    chain = short_hash(ShortHashKey{}, line.u64(chain).u32(has_stays_ ? row.id : 0).bytes());
  }
  name_ = to_hex(hash("trace name", Writer().u64(sum).bytes(), as_bytes(id_prefix_)).view().first(8));
  order_ = fmt::format("{:010x}", chain >> 24);
}

// A file whose dates ascend is taken as its author wrote it, so a doubt about its ties is only a warning. If we have
// chosen their order, the doubt is a refusal.
void Trace::sort_by_time(const std::string& file) {
  const bool descends = std::ranges::is_sorted(rows_, std::ranges::greater(), &Row::time);
  const bool ascends = std::ranges::is_sorted(rows_, {}, &Row::time);
  if (!ascends && descends) std::ranges::reverse(rows_);
  else if (!ascends) std::ranges::stable_sort(rows_, {}, &Row::time);
  if (has_stays_) return;

  doubt_about_order_ = find_doubt_about_order(file);
  if (doubt_about_order_.empty() || (ascends && !descends)) return;
  if (ascends) {
    // One date shows no direction. If the file is in doubt backwards too, it simply has lines that fail.
    std::ranges::reverse(rows_);
    const bool is_sound_backwards = find_doubt_about_order(file).empty();
    std::ranges::reverse(rows_);
    if (!is_sound_backwards) return;
  }
  throw UserError(printable(doubt_about_order_));
}

// A spreadsheet that sorts the newest first keeps the order within a day, whereas an export reverses that too. The sign
// of a wrong order is a line that must fail, but would succeed after a later line of the same date.
std::string Trace::find_doubt_about_order(const std::string& file) const {
  static constexpr std::string_view kVerbs[] = {"reserves", "confirms", "cancels"};  // as Action
  const auto is_tie = [&](const Row* earlier, const Row& row) {
    // A date without a time is at midnight, but may mean any time of its day.
    return earlier != nullptr && (earlier->time == row.time || earlier->time == days_[row.day].time_since_epoch());
  };
  struct History {
    const Row* last_change = nullptr;  // it has reserved or cancelled the booking
    const Row* failed = nullptr;       // since then
  };
  std::unordered_map<std::string_view, History> bookings;
  for (const Row& row : rows_) {
    auto& [last_change, failed] = bookings[id_in(row)];
    const bool exists = last_change != nullptr && last_change->action == Action::reserve;
    if (exists == (row.action == Action::reserve)) {
      if (!is_tie(last_change, row)) failed = &row;
      continue;
    }
    if (row.action == Action::confirm) continue;
    if (is_tie(failed, row)) {
      return fmt::format(
          "{}:{}: in the order of the dates, this line {} booking {} before line {} {} it on the same day, so the "
          "order of that day is in doubt; put the oldest line first, also within each day, or give each line its time",
          file, failed->line, kVerbs[std::to_underlying(failed->action)], id_in(row), row.line,
          kVerbs[std::to_underlying(row.action)]);
    }
    last_change = &row;
    failed = nullptr;
  }
  return "";
}

booking::BookingId Trace::booking_of(std::size_t index) const {
  const Row& row = rows_[index];
  return has_stays_ ? id_prefix_ + std::to_string(row.id) : std::string(id_prefix_).append(id_in(row));
}

TraceEvent Trace::event(std::size_t index, const booking::Guard& guard) const {
  const Row& row = rows_[index];
  TraceEvent event{{}, {}, classes_[row.suite_class], booking_of(index)};
  if (!has_stays_) event.voyages.push_back(voyages_[row.voyage]);
  for (std::chrono::days night{0}; night.count() < row.nights; ++night)
    event.voyages.push_back(iso_date(days_[row.arrival] + night));

  switch (row.action) {
    case Action::reserve:
      event.command = booking::Reserve{{event.voyages, std::nullopt, event.suite_class}, event.booking, guard};
      break;
    case Action::confirm: event.command = booking::Confirm{event.booking, guard}; break;
    case Action::cancel: event.command = booking::Cancel{event.booking, guard}; break;
  }
  return event;
}

std::vector<std::pair<std::string, std::string>> Trace::classes_by_voyage() const {
  std::vector<std::pair<std::string, std::string>> pairs;
  std::unordered_set<std::uint64_t> seen;
  const auto is_new = [&](auto voyage, const Row& row) {
    return seen.insert(static_cast<std::uint64_t>(voyage) << 32 | row.suite_class).second;
  };
  for (const Row& row : rows_) {
    if (!has_stays_ && is_new(row.voyage, row)) pairs.emplace_back(voyages_[row.voyage], classes_[row.suite_class]);
    for (std::chrono::days night{0}; night.count() < row.nights; ++night) {
      const std::chrono::sys_days day = days_[row.arrival] + night;
      if (is_new(day.time_since_epoch().count(), row)) pairs.emplace_back(iso_date(day), classes_[row.suite_class]);
    }
  }
  std::ranges::sort(pairs);
  return pairs;
}

}  // namespace breakwater
